// Fiat values follow a price that the operator sets and clears on the command line.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { inspectPage } from "./inspect.mjs";
import { visit } from "./user.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";

export function fiatTests(fixture) {
  after(() => operate(fixture, "clear"));
  test("balances and the calculator have fiat values while there is a price", () =>
    visit(fixture, showFiat));
}

const operate = ({ pool }, verb, ...rest) => pool.run(["price", verb, pool.config(1), ...rest]);

async function showFiat(page, fixture) {
  await operate(fixture, "set", "0.05");
  await page.goto(`${fixture.balancer.url}/miner/${ALICE}`);
  const value = page.getByTitle("1 XEL = US$0.05", { exact: true }).first();
  assert.match(await value.textContent(), /^≈ US\$[\d.,]+$/);
  await inspectPage(page, "fiat_miner");

  await page.goto(`${fixture.balancer.url}/calculator`);
  await page.getByLabel(/^Power draw \(W\)/).fill("100");
  await page.getByLabel(/^Price per kWh \(USD\)/).fill("0.1");
  await page.getByText("power cost of US$0.24 a day").waitFor();
  const profit = page.getByText(/^Profit -?US/).first();
  await profit.waitFor();
  await inspectPage(page, "fiat_calculator");

  await operate(fixture, "clear");
  await profit.waitFor({ state: "detached" });
}
