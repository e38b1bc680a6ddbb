import { render } from "@testing-library/react";
import { expect, test } from "vitest";
import { CopyLine } from "./copy";

test("a command wraps neither inside an option nor inside a port", () => {
  const text = "miner --url pool.example:3333 --port 4444 -u xel:12ab";
  const { container } = render(<CopyLine text={text} label="Copy" wrap />);
  const whole = [...container.querySelectorAll("code .whitespace-nowrap")];
  expect(whole.map((part) => part.textContent)).toEqual(["--url", ":3333", "--port", "4444", "-u"]);
  expect(container.querySelector("code")?.textContent).toBe(text);
});
