// The miner page's first screen with a worker that has stopped, and the page of a banned worker.
import assert from "node:assert/strict";
import { before, test } from "node:test";
import { measures, settled } from "./browser.mjs";
import { inspectPage } from "./inspect.mjs";
import { SHIFT_MAX } from "./pages.mjs";
import { json, startMiner, until } from "./pool.mjs";
import { visit } from "./user.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const WORKER = "loft";
/** Longer than the pool waits for the slowest worker. */
const OFFLINE_AFTER_MS = 30 * 60_000;
/** With its axis labels, as a part of its card's width. */
const CHART_WIDTH_MIN = 0.9;
const SCREENS = { desktop: { width: 1366, height: 768 }, phone: { width: 390, height: 844 } };

export function minerTests(fixture) {
  before(() => stopWorker(fixture));
  for (const [view, size] of Object.entries(SCREENS)) {
    const firstScreen = (page) => checkFirstScreen(page, fixture, size);
    test(`the miner page's first screen has what matters most on a ${view}`, () =>
      visit(fixture, firstScreen, { view }));
  }
  test("a banned worker's page gives the reason and the end", () => visit(fixture, followBan));
}

async function stopWorker({ pool }) {
  const api = (path) => json(`${pool.api(1)}/api/v1/miners/${ALICE}${path}`);
  const worker = () => api(`/workers/${WORKER}`);
  const stop = startMiner(pool.stratum(1), ALICE, WORKER);
  await until("a share", async () => (await worker())?.shares > 0).finally(stop);
  await until("the disconnection", async () => (await worker())?.sessions.length === 0);
  await pool.advanceClock(OFFLINE_AFTER_MS);
  // The other workers are offline too, until their first shares at the new time.
  await until("the only offline worker", async () => {
    const offline = await api("/workers?only=offline");
    return offline?.items.map(({ name }) => name).join() === WORKER;
  });
}

/** Runs in the page. A fixed bar can cover an element that is inside the viewport. */
function isInView(element) {
  const { top, bottom, left, right } = element.getBoundingClientRect();
  const isOnTop = (y) => element.contains(document.elementFromPoint(left + 2, y));
  return scrollY === 0 && right <= innerWidth && isOnTop(top + 2) && isOnTop(bottom - 2);
}

async function checkFirstScreen(page, fixture, size) {
  await page.setViewportSize(size);
  await page.goto(`${fixture.balancer.url}/miner/${ALICE}`);
  await settled(page);
  const unpaid = page.getByRole("region", { name: "Unpaid", exact: true });
  const wanted = {
    "the offline worker": page.getByRole("link", { name: `${WORKER} has been offline for` }),
    "the unpaid balance": unpaid.locator(".figure", { hasText: /^[\d,]+\.\d+$/ }),
    "the next payout": unpaid.getByText(
      /^Next payout|^A payout of|^Payouts are|^Paid once|short of a payout$/,
    ),
  };
  const card = page.getByRole("region", { name: "Hashrate", exact: true });
  const chart = card.locator(".u-over");
  if (size === SCREENS.desktop) wanted["the hashrate chart"] = chart;
  for (const [name, element] of Object.entries(wanted)) {
    assert.ok(await element.evaluate(isInView), `${name} is not on the first screen`);
  }
  const canvas = await card.locator("canvas").boundingBox();
  const filled = canvas.width / (await card.boundingBox()).width;
  assert.ok(filled >= CHART_WIDTH_MIN, `the chart takes ${filled} of its card's width`);
  const { shift, moved } = await measures(page);
  assert.ok(shift <= SHIFT_MAX, `things moved by ${shift}:\n${moved.join("\n")}`);
  await inspectPage(page, "miner_offline");
}

async function followBan(page, fixture) {
  const { pool } = fixture;
  await pool.run(["ban", "add", pool.config(1), ALICE, WORKER, "--reason=Suspected botnet"]);
  await page.goto(`${pool.api(1)}/miner/${ALICE}`);
  await page.getByRole("link", { name: `${WORKER} is banned until` }).click();
  await page.getByText(/^This worker is banned until .*\d\. Reason: Suspected botnet$/).waitFor();
  await inspectPage(page, "worker_banned");
}
