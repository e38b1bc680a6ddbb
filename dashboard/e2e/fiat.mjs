// Fiat values follow a price that the operator sets and clears on the command line.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { look } from "./look.mjs";
import { visit } from "./person.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";

export function fiatTests(world) {
  after(() => operate(world, "clear"));
  test("balances and the calculator have fiat values while there is a price", () =>
    visit(world, showFiat));
}

const operate = ({ pool }, verb, ...rest) => pool.run(["price", verb, pool.config(1), ...rest]);

async function showFiat(page, world) {
  await operate(world, "set", "0.05");
  await page.goto(`${world.balancer.url}/miner/${ALICE}`);
  const value = page.getByTitle("1 XEL = US$0.05", { exact: true }).first();
  assert.match(await value.textContent(), /^≈ US\$[\d.,]+$/);
  await look(page, "fiat_miner");

  await page.goto(`${world.balancer.url}/calculator`);
  await page.getByLabel(/^Power draw \(W\)/).fill("100");
  await page.getByLabel(/^Price per kWh \(USD\)/).fill("0.1");
  await page.getByText("US$0.24", { exact: true }).first().waitFor();
  const profit = page.getByText("Profit", { exact: true }).first();
  await profit.waitFor();
  await look(page, "fiat_calculator");

  await operate(world, "clear");
  await profit.waitFor({ state: "detached" });
}
