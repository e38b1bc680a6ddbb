// From choosing PayPal to the receipt, against the demo's fake provider.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { violations } from "./inspect.mjs";
import { json, startMiner, startWallet, until } from "./pool.mjs";
import { checkStatement } from "./statement.mjs";
import { button, field, link, register, visit } from "./user.mjs";
import { offerWallet, signWith } from "./wallet.mjs";

const EMAIL = "seller@example.org";
const SETTINGS = `
[settings.gateway]
providers = ["paypal"]
fee_minor = 25
approval_above_minor = 10000
`;

export function gatewayTests(fixture) {
  let wallet;
  before(async () => {
    wallet = await startWithPayPal(fixture);
  });
  after(() => wallet?.stop());
  test("a miner chooses PayPal and gets a receipt", () =>
    visit(
      fixture,
      function sale(page) {
        return sell(page, fixture, wallet);
      },
      { view: "phone" },
    ));
}

/** Starts a pool that offers PayPal, and returns the wallet of a miner. */
export async function startWithPayPal(fixture) {
  await fixture.startPool(["--gateway"]);
  const wallet = await startWallet(fixture.pool, "seller");
  await offerPayPal(fixture, wallet).catch((error) => {
    wallet.stop();
    throw error;
  });
  return wallet;
}

async function offerPayPal({ pool }, { address }) {
  const isKnown = () => json(`${pool.api(1)}/api/v1/miners/${address}`);
  await until("a share", isKnown).finally(startMiner(pool.stratum(2), address, "rig"));
  const file = `${pool.config(1)}.gateway`;
  writeFileSync(file, readFileSync(pool.config(1), "utf8") + SETTINGS);
  const operate = (noun, verb, ...rest) => pool.run([noun, verb, file, ...rest, "--reason=test"]);
  await Promise.all([operate("pool", "apply", "--yes"), operate("price", "set", "100")]);
}

const factOn = (page) => (name) => page.locator(`dt:text-is("${name}") + dd`).textContent();

/** Registers the wallet's owner, who chooses PayPal and is credited 1 XEL. */
export async function becomeSeller(page, fixture, wallet) {
  const { pool } = fixture;
  const fact = factOn(page);
  const signed = [];
  await offerWallet(page, (params) => {
    signed.push(params.data);
    return signWith(wallet)(params);
  });
  await register(page, fixture, "seller", wallet.address);
  await page.getByRole("button", { name: "Prove ownership" }).click();
  await button(page, "Get message to sign").click();
  await button(page, "Sign with wallet").click();

  await page.getByRole("cell", { name: "Owned" }).waitFor();
  await link(page.locator("main"), "Payouts").click();
  await field(page, "Receive payouts by").selectOption("paypal");
  await page.getByText("1 XEL pays you US$98.00 now").waitFor();
  const terms = await Promise.all(["Price of 1 XEL", "Exchange fee", "Payment fee"].map(fact));
  assert.deepEqual(terms, ["100 USD", "2%", "0% + 0.25 USD"]);
  await field(page, "PayPal email address").fill(EMAIL);
  await button(page, "Confirm PayPal").click();
  await page.getByText("Awaiting your wallet’s signature").waitFor();
  await button(page, "Review and sign").click();
  await button(page, "Get message to sign").click();
  await button(page, "Sign with wallet").click();
  await page.getByText(/^Wallet now, PayPal from /).waitFor();
  assert.ok(signed.at(-1).includes(`send your payouts to PayPal ${EMAIL}.`), signed.at(-1));
  const confirmation = [wallet.address, `--account=${EMAIL}`, "--reason=test"];
  await pool.run(["gateway", "confirm-destination", pool.config(1), ...confirmation]);
  // Only now, because it would have been paid on chain before.
  const credit = ["--from=deposits", "--to=mature", `--miner=${wallet.address}`, "--amount=1 XEL"];
  await pool.run(["pool", "move", pool.config(1), ...credit, "--force", "--reason=test"]);
}

async function sell(page, fixture, wallet) {
  const { pool } = fixture;
  const fact = factOn(page);
  await becomeSeller(page, fixture, wallet);
  assert.deepEqual(await violations(page), []);

  await link(page, "Receipt #1").click();
  await page.locator("[data-print]").getByText("Paid", { exact: true }).waitFor();
  // The first sale to a destination is limited to 20 USD.
  const amounts = await Promise.all(
    ["Value after exchange fee", "Payment fee", "Payment"].map(fact),
  );
  assert.deepEqual(amounts, ["20.00 USD", "0.25 USD", "19.75 USD"]);
  assert.deepEqual(await violations(page), []);
  await page.emulateMedia({ media: "print" });
  assert.equal(await button(page, "Log out").isVisible(), false);
  assert.ok(await page.getByText("19.75 USD").isVisible());

  const csv = await pool.run(["gateway", "export", pool.config(1), await monthOfSale(page)]);
  assert.match(csv, /,paid,1,.*,20\.00,0\.25,19\.75,/);
  assert.ok(!csv.includes(EMAIL));

  await page.emulateMedia({ media: "screen" });
  const rows = await checkStatement(page, fixture, wallet.address);
  const sale = rows.filter(({ entry }) => entry.startsWith("PayPal payment #1 "));
  assert.equal(sale.length, 1);
  assert.ok(sale[0].amount < 0n);
  await page.getByRole("tab", { name: "Payouts" }).click();
  await page.locator('td[data-label="Method"]').getByText("PayPal").first().waitFor();
}

function monthOfSale(page) {
  return page.evaluate(async () => {
    const sale = await (await fetch("/api/v1/account/sales/1")).json();
    return new Date(sale.paid_at_ms).toISOString().slice(0, 7);
  });
}
