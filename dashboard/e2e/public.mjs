// The pool's address on the first screen, lists that fit a phone, and a block reward that can be verified.
import assert from "node:assert/strict";
import { test } from "node:test";
import { settled } from "./browser.mjs";
import { inspectPage, isUncovered } from "./inspect.mjs";
import { PAGES } from "./pages.mjs";
import { json } from "./pool.mjs";
import { visit } from "./user.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const SCREENS = { desktop: { width: 1366, height: 768 }, phone: { width: 390, height: 844 } };

export function publicTests(fixture) {
  for (const [view, size] of Object.entries(SCREENS)) {
    test(`Home shows the pool's address without scrolling at ${size.width} x ${size.height}`, () =>
      visit(fixture, (page) => seeAddress(page, fixture, size), { view }));
  }
  test("lists fit their cards on a narrow phone with a wide font", () =>
    visit(fixture, fitLists, { view: "phone" }));
  test("a real block's row matches what the ledger credited, and a tampered one does not", () =>
    visit(fixture, verifyBlock));
}

const region = (page, name) => page.getByRole("region", { name, exact: true });

async function seeAddress(page, { pool }, size) {
  await page.setViewportSize(size);
  await page.goto(pool.api(1));
  await settled(page);
  const address = region(page, "Server").locator("code");
  const text = await address.textContent();
  assert.ok([1, 2, 3].map(pool.stratum).includes(text), `${text} is no node's address`);
  assert.ok(await address.evaluate(isUncovered), "the address is not on the first screen");
}

async function fitLists(page, { pool }) {
  await page.setViewportSize({ width: 375, height: 812 });
  // A new pool's payout numbers and amounts are too short to fill a row.
  const payouts = await json(`${pool.api(1)}/api/v1/payouts`);
  for (const payout of payouts.items) {
    payout.id += 10_000;
    payout.transfer_atomic = "123456789012";
  }
  await page.route("**/api/v1/payouts?*", (route) => route.fulfill({ json: payouts }));
  for (const name of ["payouts", "blocks", "status", "payouts_of_miner", "earnings_of_miner"]) {
    await page.goto(pool.api(1) + PAGES[name]);
    await settled(page);
    await page.evaluate(() => {
      document.documentElement.style.fontFamily = '"DejaVu Sans", Verdana, sans-serif';
    });
    assert.deepEqual(await page.locator("main tbody tr").evaluateAll(overflowingRows), [], name);
  }
}

/** Runs in the page. Returns the text of the rows that come too close to their card's edge. */
function overflowingRows(rows) {
  const rightOf = (element) => element.getBoundingClientRect().right;
  const overflows = (row) => {
    // A table grows with its content, so the row's own edge proves nothing.
    const edge =
      rightOf(row.closest(".panel")) - Number.parseFloat(getComputedStyle(row).paddingRight);
    return [...row.querySelectorAll("td, td > *")].some((part) => rightOf(part) > edge + 1);
  };
  return rows.filter((row) => row.checkVisibility() && overflows(row)).map((row) => row.innerText);
}

/** A statement line of a block: the amount that the ledger credited, which the proof does not read. */
async function creditedLine({ pool }) {
  const find = async () => {
    const statement = await json(`${pool.api(1)}/api/v1/miners/${ALICE}/statement?limit=100`);
    return statement?.items.find(({ block_hash, own_amounts }) => block_hash && own_amounts.mature);
  };
  const found = await find();
  if (found) return found;
  return pool.withEasyBlocks(() => pool.untilStable("a credited block", find));
}

async function verifyBlock(page, fixture) {
  const { block_hash, own_amounts } = await creditedLine(fixture);
  await page.goto(`${fixture.pool.api(1)}/blocks?state=settled`);
  await page.locator(`main a[href="/blocks/${block_hash}"]`).click();
  const own = region(page, "Miner’s reward");
  await own.getByLabel("Miner address").fill(ALICE);
  await own.getByRole("button", { name: "Verify" }).click();
  await own.getByText("Matches", { exact: true }).waitFor();
  await own.getByText("Show the calculation").click();
  const computed = await own.locator("dt:text('Computed in your browser') + dd").innerText();
  assert.match(computed, /\.\d{8} XEL$/);
  assert.equal(BigInt(computed.replace(/\D/g, "")), BigInt(own_amounts.mature));
  await inspectPage(page, "block");

  await page.route("**/proof?*", async (route) => {
    const proof = await json(route.request().url());
    for (const part of proof.items) part.amount_atomic = String(BigInt(part.amount_atomic) - 1n);
    await route.fulfill({ json: proof });
  });
  await page.reload();
  await own.getByText("Does not match", { exact: true }).waitFor();
  await inspectPage(page, "block_mismatch");
}
