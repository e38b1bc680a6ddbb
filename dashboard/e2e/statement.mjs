// A miner's statement, added up from what the browser shows.
import assert from "node:assert/strict";
import { test } from "node:test";
import { inspectPage } from "./inspect.mjs";
import { json, until } from "./pool.mjs";
import { button, visit } from "./user.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";

export function statementTests(fixture) {
  test("a statement's rows add up to the balance, and link to their blocks", () =>
    visit(fixture, addUp));
}

async function addUp(page, fixture) {
  const { pool } = fixture;
  const isPaid = async () => Number((await minerOf(pool, ALICE))?.paid_atomic) > 0;
  if (!(await isPaid())) await pool.withEasyBlocks(() => pool.untilStable("a payout", isPaid));
  const rows = await checkStatement(page, fixture, ALICE);
  const payouts = rows.flatMap(({ entry }) => /^Payout #\d+/.exec(entry) ?? []);
  assert.equal(new Set(payouts).size, payouts.length, `a payout has two rows: ${payouts}`);
  const paid = rows.filter(({ entry }) => /^Payout #\d+\s*Paid$/.test(entry));
  assert.ok(paid.length > 0 && paid.every(({ amount }) => amount < 0n));
  await inspectPage(page, "miner_statement");

  const block = page.locator('main tbody a[href^="/blocks/"]').last();
  const height = await block.textContent();
  await block.click();
  await page.getByRole("heading", { level: 1, name: height }).waitFor();
}

const minerOf = (pool, address) => json(`${pool.api(1)}/api/v1/miners/${address}`);

/** Asserts that a whole statement adds up to the API's balance; returns its rows, oldest first. */
export async function checkStatement(page, { pool }, address) {
  const funds = async () => {
    const { balance_atomic, earned_atomic, paid_atomic } = await minerOf(pool, address);
    return [balance_atomic, earned_atomic, paid_atomic];
  };
  const { rows, balance } = await until("a statement of unchanged funds", async () => {
    const before = await funds();
    await page.goto(`${pool.api(1)}/miner/${address}?tab=earnings&view=statement`);
    const rows = await readRows(page);
    return String(before) === String(await funds()) && { rows, balance: BigInt(before[0]) };
  });
  let sum = 0n;
  for (const row of rows) {
    sum += row.amount;
    assert.equal(row.balance, sum, `the balance after "${row.entry}"`);
  }
  assert.equal(sum, balance);
  return rows;
}

async function readRows(page) {
  const rows = page.getByRole("tabpanel").locator("tbody tr");
  await rows.first().waitFor();
  const older = button(page, "Show older");
  while (await older.isVisible()) {
    const shown = await rows.count();
    await older.click();
    // The last page may hold only reservations, which add no row.
    await until(
      "older rows",
      async () => (await rows.count()) > shown || !(await older.isVisible()),
    );
  }
  const texts = await rows.evaluateAll((all) =>
    all.map((row) =>
      ["Entry", "Amount", "Balance"].map(
        (label) => row.querySelector(`[data-label=${label}]`).textContent,
      ),
    ),
  );
  return texts.toReversed().map(([entry, amount, balance]) => ({
    entry,
    amount: atomic(amount),
    balance: atomic(balance),
  }));
}

function atomic(text) {
  const [, sign, whole, fraction] = /^([+−]?)([\d,]+)\.(\d+) XEL$/.exec(text);
  const size = BigInt(whole.replaceAll(",", "") + fraction.padEnd(8, "0"));
  return sign === "−" ? -size : size;
}
