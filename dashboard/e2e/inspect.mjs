// Inspects the current page during a test: axe, no horizontal scrolling, and a screenshot.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { runAxe } from "./axe.ts";
import { measures, screenshot, settled, VIEWS } from "./browser.mjs";

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const RULES = {
  type: "tag",
  values: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"],
};
/** The themes differ only in colours, and these are the rules above that read colours. */
const COLOUR_RULES = { type: "rule", values: ["color-contrast", "link-in-text-block"] };
/** The styles of text whose contrast has passed on any page. */
let readable = [];

/** Checks both themes and sizes, then restores the page's size and theme. */
export async function inspectPage(page, name) {
  await settled(page);
  const size = page.viewportSize();
  const theme = await themeOf(page);
  for (const [view, { viewport }] of Object.entries(VIEWS)) {
    await page.setViewportSize(viewport);
    await checkThemes(page, `${name}-${view}`);
  }
  await page.setViewportSize(size);
  await page.emulateMedia({ colorScheme: theme });
}

/** Checks the page at its present size in its own theme, and then switches to the other one. */
export async function checkThemes(page, name) {
  const fullPage = (await page.locator("dialog[open]").count()) === 0;
  const check = async (theme, rules) => {
    const which = `${name}-${theme}`;
    const found = await violations(page, rules);
    await screenshot(page, which, { fullPage });
    const { overflow } = await measures(page);
    assert.ok(overflow <= 0, `${which} scrolls sideways by ${overflow} px`);
    assert.deepEqual(found, [], `${which}:\n${found.join("\n")}`);
  };
  const theme = await themeOf(page);
  await check(theme, RULES);
  const colorScheme = theme === "dark" ? "light" : "dark";
  await page.emulateMedia({ colorScheme });
  await check(colorScheme, COLOUR_RULES);
}

const themeOf = (page) =>
  page.evaluate(() => (matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light"));

/** Runs in the page. Charts resize one frame later. */
async function waitForResize() {
  scrollTo(0, 0);
  await new Promise(requestAnimationFrame);
  await new Promise(requestAnimationFrame);
}

/** Returns axe's violations, one line each. */
export async function violations(page, rules = RULES) {
  // On a scrolled page, the header can cover part of a control.
  await page.evaluate(waitForResize);
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe);
  const result = await page.evaluate(runAxe, { runOnly: rules, readable });
  readable = result.readable;
  return result.found;
}

/** Runs in the page. Being inside the viewport is not enough: a phone's bottom bar covers a part. */
export function isUncovered(element) {
  const { left, right, top, bottom } = element.getBoundingClientRect();
  const corners = [
    document.elementFromPoint(left + 1, top + 1),
    document.elementFromPoint(right - 1, bottom - 1),
  ];
  return scrollY === 0 && corners.every((corner) => element.contains(corner));
}
