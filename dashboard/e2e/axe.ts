// Runs axe in a page, and measures the contrast of each style of text only until it has passed.
// That measurement is axe's slowest, and most texts repeat a style of another row, width or page.

import type Axe from "axe-core";

type Check = { evaluate(this: unknown, node: Element, ...rest: unknown[]): boolean | undefined };

/** Axe has no public way to call the original of a check that is replaced. */
type AxeInPage = typeof Axe & {
  _audit: { checks: { "color-contrast": Check } };
  commons: { dom: { isVisibleOnScreen(node: Element): boolean } };
};

export type AxeRequest = {
  runOnly: Axe.RunOnly;
  /** The styles whose contrast is known to be sufficient. */
  readable: string[];
};

/** Runs in the page. Returns one line for each violation, and the styles that have now passed too. */
export async function runAxe({ runOnly, readable }: AxeRequest) {
  const { axe } = window as unknown as { axe: AxeInPage };
  const paintOf = (element: Element) => {
    const { backgroundColor, backgroundImage, opacity, mixBlendMode } = getComputedStyle(element);
    const paint = `${backgroundColor} ${backgroundImage} ${opacity} ${mixBlendMode};`;
    return paint === "rgba(0, 0, 0, 0) none 1 normal;" ? "" : paint;
  };
  const layers = [...document.querySelectorAll("body *")]
    .filter((it) => /absolute|fixed/.test(getComputedStyle(it).position) && paintOf(it))
    .map((it) => it.getBoundingClientRect());

  /** Returns all that decides the contrast, or null if that includes a position or a field's state. */
  const styleOf = (element: Element) => {
    const { left, right, top, bottom } = element.getBoundingClientRect();
    const isLayered = layers.some(
      (it) => it.left < right && left < it.right && it.top < bottom && top < it.bottom,
    );
    if (isLayered || element.matches("input, select, textarea")) return null;
    const { color, webkitTextFillColor, webkitTextStroke, textShadow, fontSize, fontWeight } =
      getComputedStyle(element);
    const parts = [color, webkitTextFillColor, webkitTextStroke, textShadow, fontSize, fontWeight];
    let style = `${parts.join(" ")} on `;
    for (let it: Element | null = element; it; it = it.parentElement) style += paintOf(it);
    return style;
  };

  const passed = new Set(readable);
  const check = axe._audit.checks["color-contrast"];
  const { evaluate } = check;
  check.evaluate = function (node, ...rest) {
    const style = styleOf(node);
    if (style && passed.has(style)) return true;
    const result = evaluate.call(this, node, ...rest);
    // Hidden text passes without being measured.
    if (style && result && axe.commons.dom.isVisibleOnScreen(node)) passed.add(style);
    return result;
  };
  try {
    const { violations } = await axe.run(document, { runOnly, resultTypes: ["violations"] });
    const found = violations.flatMap(({ id, nodes }) =>
      nodes.map(({ target, failureSummary }) => `${id}: ${target.join(" ")}: ${failureSummary}`),
    );
    return { found, readable: [...passed] };
  } finally {
    check.evaluate = evaluate;
  }
}
