// Every page in both themes, on a desktop and a phone: no browser errors (including content
// security policy violations), no axe violations, no layout shifts and no horizontal scrolling.
import assert from "node:assert/strict";
import { test } from "node:test";
import { measures, openPage, settled } from "./browser.mjs";
import { checkThemes, inspectPage as inspectEveryView, violations } from "./inspect.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
/** Google's guidance calls 0.1 good; these pages should have almost none. */
export const SHIFT_MAX = 0.02;

export const PAGES = {
  home: "/",
  start: `/start?address=${ALICE}`,
  miner: `/miner/${ALICE}`,
  settings_of_miner: `/miner/${ALICE}?tab=settings`,
  earnings_of_miner: `/miner/${ALICE}?tab=earnings`,
  payouts_of_miner: `/miner/${ALICE}?tab=payouts`,
  worker: `/miner/${ALICE}/garage`,
  blocks: "/blocks",
  payouts: "/payouts",
  calculator: "/calculator",
  status: "/status",
  api: "/api",
  rules: "/rules",
  unknown_miner: "/miner/xet:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqt98v9u",
  not_found: "/nothing/here",
};
/** These pages request a missing resource, which the browser logs. */
const EXPECTS_NOT_FOUND = new Set(["unknown_miner", "not_found"]);
/** A page loads in this theme and then switches, because a theme does not affect the layout. */
const FIRST_THEMES = { desktop: "light", phone: "dark" };

export function pageTests(fixture) {
  test("a new pool has a chart with text only on its axes, and every script loads", () =>
    drawChart(fixture));
  test("the start page stays still when the list of nodes arrives last", () => lateNodes(fixture));
  test("faint text is found after the same colour has passed elsewhere", () => faintText(fixture));
  for (const [name, path] of Object.entries(PAGES)) {
    for (const [view, theme] of Object.entries(FIRST_THEMES)) {
      test(`${name} on a ${view}, in both themes`, () =>
        checkPage(fixture, { name, path, view, theme }));
    }
  }
}

async function drawChart(fixture) {
  const { page, browserErrors, close } = await openPage(fixture.browser);
  try {
    await page.addInitScript(recordChartLabels);
    await page.goto(fixture.pool.api(1));
    await page.waitForFunction(() => window.raftpoolLabels?.some(({ text }) => /H\/s/.test(text)));
    assert.deepEqual(await page.locator("main .u-over").evaluate(misplacedLabels), []);
    await inspectEveryView(page, "chart");
    await page.waitForFunction(() => performance.getEntriesByName("preloaded").length > 0);
    assert.deepEqual(browserErrors, []);
  } finally {
    await close();
  }
}

/** Runs before the page's scripts. Records the text of the latest drawing on a canvas. */
function recordChartLabels() {
  const { prototype } = CanvasRenderingContext2D;
  const { clearRect, fillText } = prototype;
  prototype.clearRect = function (...area) {
    window.raftpoolLabels = [];
    clearRect.apply(this, area);
  };
  prototype.fillText = function (text, x, y) {
    const right = x + this.measureText(text).actualBoundingBoxRight;
    window.raftpoolLabels.push({ text, right, y });
    fillText.call(this, text, x, y);
  };
}

/** Runs in the page. Returns the labels that are neither left of the curve's area nor below it. */
function misplacedLabels({ offsetLeft, offsetTop, offsetHeight }) {
  return window.raftpoolLabels.filter(
    ({ right, y }) => right > offsetLeft && y < offsetTop + offsetHeight,
  );
}

/** Guards the shortcut of axe.ts: no text here may pass because of an earlier one. */
async function faintText(fixture) {
  const { page, close } = await openPage(fixture.browser);
  try {
    await page.setContent(`<body style="color: #888; background: #fff">
      <div style="background: #000"><p>On black</p></div>
      <p style="font-size: 32px">Large</p>
      <p style="position: absolute; left: -999px">Hidden</p>
      <p id="white">On white</p>
      <div style="background: #000; position: relative">
        <div style="background: #fff; position: absolute; inset: 0"></div>
        <p id="layer" style="position: relative">On a white layer</p>
      </div>`);
    const found = await violations(page, { type: "rule", values: ["color-contrast"] });
    assert.deepEqual(
      found.map((line) => line.split(": ")[1]),
      ["#white", "#layer"],
    );
  } finally {
    await close();
  }
}

async function lateNodes(fixture) {
  const { page, close } = await openPage(fixture.browser);
  try {
    await page.route("**/api/v1/connect", async (route) => {
      await page.locator("main h1").waitFor();
      await page.locator("header >> text=Live").waitFor();
      await route.continue();
    });
    await page.goto(fixture.pool.api(1) + PAGES.start);
    await settled(page);
    await page.locator("main [data-state=waiting], main [data-state=arrived]").waitFor();
    const { shift, moved } = await measures(page);
    assert.ok(shift <= SHIFT_MAX / 2, `things moved by ${shift}:\n${moved.join("\n")}`);
  } finally {
    await close();
  }
}

/** Runs in the page. A new block or payout rightly moves the rows below it, and can come at any time. */
function ignoreNewRows() {
  window.EventSource = class extends EventSource {
    addEventListener(name, ...rest) {
      if (name !== "blocks" && name !== "payouts") super.addEventListener(name, ...rest);
    }
  };
}

/** Runs in the page. Every page preloads the same scripts when idle, which `drawChart` checks. */
function neverIdle() {
  window.requestIdleCallback = () => 0;
}

async function checkPage(fixture, { name, path, view, theme }) {
  const { page, browserErrors, close } = await openPage(fixture.browser, { view, theme });
  try {
    await page.addInitScript(ignoreNewRows);
    await page.addInitScript(neverIdle);
    await page.goto(fixture.pool.api(1) + path, { waitUntil: "load" });
    await settled(page);
    // Phones hide the indicator while the data is live.
    await page.locator("header >> text=Live").waitFor({ state: "attached" });
    const seen = await measures(page);
    const paint = Math.round(seen.paint_ms ?? -1);
    const data = Math.round(seen.data_ms ?? -1);
    console.log(
      `  ${name}, ${view}: first paint ${paint} ms, data ${data} ms, shift ${seen.shift.toFixed(3)}`,
    );
    assert.ok(seen.overflow <= 0, `scrolls sideways by ${seen.overflow} px`);
    assert.ok(seen.shift <= SHIFT_MAX, `things moved by ${seen.shift}:\n${seen.moved.join("\n")}`);
    await checkThemes(page, `${name}-${view}`);
    const wrong = browserErrors.filter(
      (text) => !(EXPECTS_NOT_FOUND.has(name) && /404/.test(text)),
    );
    assert.deepEqual(wrong, []);
  } finally {
    await close();
  }
}
