// One short visit in the real WebKit and Firefox, at a phone's width. Chromium imitates old browsers.
import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { savesShots, screenshot, settled, shots, VIEWS } from "./browser.mjs";
import { DRIVERS, withBrowser } from "./drivers.mjs";
import { json, until } from "./pool.mjs";
import { visit } from "./user.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const { viewport } = VIEWS.phone;

export function otherBrowserTests(fixture) {
  for (const [name, start] of Object.entries(DRIVERS)) {
    test(`the site and the panel work in ${name}`, () =>
      withBrowser(start, async ({ send, downloads }) => {
        const page = pageOf(name, send);
        await send("SetWindowRect", viewport);
        try {
          for (const step of [home, startMining, miner, account, panel, download]) {
            await step(page, fixture, downloads);
          }
        } catch (error) {
          console.log(`  ${name} shows:`, await page.run(() => document.body.innerText));
          throw error;
        }
      }));
  }
  test("the oldest supported Safari loads the figures, and a chart may fail beside them", () =>
    visit(fixture, withoutChart, { view: "phone" }));
  test("an older browser is told so in its language", () =>
    visit(fixture, tooOld, { view: "phone", locale: "ru" }));
}

async function withoutChart(page, { pool }) {
  await page.addInitScript(() => delete AbortSignal.any);
  await page.route("**/assets/plot-*.js", (route) => route.abort());
  // React logs the chart's error.
  await page.addInitScript(() => Object.assign(console, { error: () => {} }));
  await page.goto(`${pool.api(1)}/miner/${ALICE}`);
  await page.getByText("This chart could not be displayed.").waitFor();
  await page.getByRole("link", { name: "garage" }).waitFor();
  await screenshot(page, "chart_failed");
  assert.deepEqual(await page.getByRole("alert").allTextContents(), []);
}

async function tooOld(page, { pool }) {
  await page.addInitScript(() => delete CSS.registerProperty);
  await page.goto(pool.api(1));
  await settled(page);
  await screenshot(page, "outdated_browser");
  assert.match(await page.getByRole("alert").textContent(), /браузер устарел.*Safari \d/);
}

async function home(page, { pool }) {
  await page.open(pool.api(1));
  await page.find("header button", "Live");
  await page.find("main dd", "H/s");
  await page.waitFor("the pool's chart", hasCurve);
  // While the stream is live, the page requests this figure only once a minute.
  const requests = () => performance.getEntriesByName(`${location.origin}/api/v1/pool`).length;
  const blocks = () => Number(/(\d+) found in total/.exec(document.body.innerText)[1]);
  await until("a block that an event announces", async () => {
    const [requested, found] = [await page.run(requests), await page.run(blocks)];
    await pool.findBlock();
    await until("the new block on the page", async () => (await page.run(blocks)) > found);
    return (await page.run(requests)) === requested;
  });
  await page.inspect("home");
}

async function startMining(page) {
  await page.click("main a", "Start mining");
  await page.fill("Your XELIS address", ALICE);
  await page.find("main code", ALICE);
  await page.click("main summary", "Advanced");
  await page.inspect("start");
}

async function miner(page) {
  await page.click("nav a", "My miner");
  await page.find("main a", "garage");
  await page.waitFor("the miner's chart", hasCurve);
  await page.inspect("miner");
}

async function account(page, { pool, balancer }) {
  await page.open(`${balancer.url}/account`);
  await page.find("main button", "Log in");
  await page.inspect("login");
  await logIn(page, pool.operator());
  await page.find("main h2", "Track an address");
  await page.inspect("account");
  await page.click("main button", "Log out");
  await page.find("main", "You are logged out.");
}

async function panel(page, { pool }) {
  await page.open(`${pool.panel(1)}/panel`);
  await logIn(page, pool.operator());
  await page.find("main summary", "Node 3");
  await page.inspect("panel");
  await page.click("nav a", "Settings");
  await page.click("[role=tab]", "Payouts");
  await page.find("label", "Approval above");
  await page.inspect("panel_settings");
}

/** This comes last, because WebKit's list of downloads then takes up part of the window. */
async function download(page, { pool }, downloads) {
  const path = `/api/v1/miners/${ALICE}/statement`;
  const hasRows = async () => (await json(pool.api(1) + path))?.items.length > 0;
  if (!(await hasRows())) await pool.withEasyBlocks(() => pool.untilStable("a reward", hasRows));
  await page.open(`${pool.api(1)}/miner/${ALICE}?tab=earnings&view=statement`);
  await page.find("main a", "Export statement");
  await page.inspect("statement");
  await page.click("main a", "Export statement");
  // A browser may create the file before it fills it.
  const saved = await until("the saved file", () => {
    const name = readdirSync(downloads).find((file) => file.endsWith(".csv"));
    const text = name && readFileSync(join(downloads, name), "utf8");
    return text?.endsWith("\n") && text.trimEnd().split("\n");
  });
  const served = (await (await fetch(`${pool.api(1)}${path}.csv`)).text()).trimEnd().split("\n");
  // Newer rows may have been added since.
  assert.deepEqual([saved[0], saved.at(-1)], [served[0], served.at(-1)]);
}

async function logIn(page, { name, password }) {
  await page.fill("Username", name);
  await page.fill("Password", password);
  await page.click("main button[type=submit]", "Log in");
}

/** The actions of a visitor. Elements are found by a selector and a part of their text. */
function pageOf(browserName, send) {
  const run = (script, ...args) =>
    send("ExecuteScript", { script: `return (${script})(...arguments)`, args });
  const waitFor = (what, script, ...args) => until(what, () => run(script, ...args));
  const find = (selector, text) => waitFor(`"${text}" in ${selector}`, findElement, selector, text);
  const use = async (command, element, parameters) => {
    // The driver would scroll the element to an edge, where a bar covers it.
    await run((found) => found.scrollIntoView({ block: "center" }), element);
    await send(command, { id: Object.values(element)[0], ...parameters });
  };
  return {
    run,
    waitFor,
    find,
    click: async (selector, text) => use("ElementClick", await find(selector, text)),
    open: async (url) => {
      await send("Navigate", { url });
      await run(recordErrors);
    },
    fill: async (label, text) => use("ElementSendKeys", await find("label", label), { text }),
    inspect: async (name) => {
      await waitFor("the page's data", () => !document.querySelector("main .skeleton"));
      if (savesShots) {
        mkdirSync(shots, { recursive: true });
        const picture = await send("TakeScreenshot");
        writeFileSync(join(shots, `${browserName}-${name}.png`), picture, "base64");
      }
      const expected = { width: viewport.width, overflow: 0, alerts: [], errors: [] };
      assert.deepEqual({ name, ...(await run(stateOfPage)) }, { name, ...expected });
    },
  };
}

/** Runs in the page. A label stands for its field. */
function findElement(selector, text) {
  const found = [...document.querySelectorAll(selector)].find(
    (element) => element.textContent.includes(text) && element.getClientRects().length > 0,
  );
  return found?.control ?? found;
}

/** Runs in the page. The drivers cannot run a script earlier, or read the console. */
function recordErrors() {
  window.raftpoolErrors = [];
  for (const type of ["error", "unhandledrejection", "securitypolicyviolation"]) {
    addEventListener(type, ({ message, reason, violatedDirective }) =>
      window.raftpoolErrors.push(`${type}: ${message ?? reason ?? violatedDirective}`),
    );
  }
}

/** Runs in the page. */
function stateOfPage() {
  const { scrollWidth, clientWidth } = document.documentElement;
  const alerts = [...document.querySelectorAll("[role=alert]")];
  return {
    width: innerWidth,
    overflow: Math.max(0, scrollWidth - clientWidth),
    alerts: alerts.flatMap(({ textContent }) => textContent || []),
    errors: window.raftpoolErrors,
  };
}

/** Runs in the page. Only the curve has the green accent colour; the axes are grey. */
function hasCurve() {
  const canvas = document.querySelector("main figure canvas");
  if (!canvas?.width) return false;
  const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
  return data.some((red, at) => at % 4 === 0 && data[at + 3] > 200 && data[at + 1] - red > 60);
}
