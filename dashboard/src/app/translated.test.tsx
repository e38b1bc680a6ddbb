import { act, render } from "@testing-library/react";
import { afterEach, beforeEach, expect, test } from "vitest";
import { surviveTranslation } from "./translated";

let end: () => void;
beforeEach(() => {
  end = surviveTranslation(document.body);
});
afterEach(() => end());

/** The ways in which translators replace a text node. */
const METHODS = {
  "at once": (text: Text, font: Element) => text.replaceWith(font),
  "element first": (text: Text, font: Element) => {
    text.before(font);
    text.remove();
  },
  "element behind": (text: Text, font: Element) => {
    text.after(font);
    text.remove();
  },
  "around it": (text: Text, font: Element) => {
    text.replaceWith(font);
    font.replaceChildren(text);
  },
};

function translate(root: Element, method: (text: Text, font: Element) => void): void {
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  const texts: Text[] = [];
  while (walker.nextNode()) texts.push(walker.currentNode as Text);
  for (const text of texts) {
    if (text.parentElement?.closest("font")) continue;
    const font = document.createElement("font");
    const inner = document.createElement("font");
    inner.textContent = text.data.toUpperCase();
    font.append(inner);
    method(text, font);
  }
}

function Page({ count, isLate, names }: { count: number; isLate: boolean; names: string[] }) {
  return (
    <div>
      {isLate && "late: "}
      found {count} blocks
      {names.map((name) => (
        <b key={name}>{name} </b>
      ))}
      {isLate ? "in vain" : <i>well</i>}
      {count > 2 && " in all"}
    </div>
  );
}

const shown = (page: Element) => page.textContent?.toLowerCase();

test.each(Object.entries(METHODS))(
  "a page keeps updating after its texts were replaced %s",
  (_, method) => {
    const { container, rerender, unmount } = render(
      <Page count={1} isLate={false} names={["a", "b"]} />,
    );
    const show = (count: number, isLate: boolean, names: string[]) =>
      act(() => rerender(<Page count={count} isLate={isLate} names={names} />));
    translate(container, method);
    show(2, true, ["b", "c", "a"]);
    expect(shown(container)).toBe("late: found 2 blocksb c a in vain");
    translate(container, method);
    show(3, false, ["a"]);
    expect(shown(container)).toBe("found 3 blocksa well in all");
    translate(container, method);
    show(4, false, []);
    expect(shown(container)).toBe("found 4 blockswell in all");
    translate(container, method);
    unmount();
    expect(shown(document.body)).toBe("");
  },
);

test("inserting before undefined appends, as in the DOM", () => {
  const parent = document.createElement("div");
  parent.append("first ");
  Reflect.apply(parent.insertBefore, parent, [new Text("last"), undefined]);
  expect(parent.textContent).toBe("first last");
});
