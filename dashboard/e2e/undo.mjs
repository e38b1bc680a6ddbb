// What an operator undoes in the panel is not paid. The tests build on each other.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { becomeSeller, startWithPayPal } from "./gateways.mjs";
import { inspectPage } from "./inspect.mjs";
import { change, confirm, enter, open, region, row, send, tab } from "./panel.mjs";
import { json, startWallet, until } from "./pool.mjs";
import { button, dialog, field, PASSWORD, visit } from "./user.mjs";

const BYSTANDER = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const XEL = 100_000_000;
/** A sale is replaced after a day, and the one after a rejection follows a day later. */
const OVER_A_DAY_MS = 25 * 3_600_000;

let seller;
let stranger;

export function undoTests(fixture) {
  const scenario = (name, steps) => test(name, () => visit(fixture, steps));
  before(async () => {
    seller = await startWithPayPal(fixture);
    stranger = await startWallet(fixture.pool, "stranger");
    await fixture.pool.fundWallet(1_000 * XEL);
    await operate(
      fixture,
      "pool move",
      "--from=deposits",
      "--to=reserve",
      "--amount=600XEL",
      "--force",
    );
    await operate(fixture, "pool set", "payout_approval_above", "100XEL", "--yes");
    await operate(fixture, "pool set", "gateway.approval_above", "10USD", "--yes");
  });
  after(() => {
    seller?.stop();
    stranger?.stop();
  });
  scenario("a credit that is sent again after an unknown outcome applies once", resend);
  scenario("a reversed credit leaves the waiting payout, and the other payee is paid", reverse);
  scenario("Support removes only its own holds", removeHolds);
  scenario("an approval that outlives its sale is shown, and a rejection ends it", reject);
}

function operate({ pool }, command, ...rest) {
  return pool.run([...command.split(" "), pool.config(1), ...rest, "--reason=test"]);
}

const read = ({ pool }, path) => json(`${pool.api(1)}/api/v1${path}`);

async function gatewayStatus({ pool }) {
  return JSON.parse(await pool.run(["gateway", "status", pool.config(1), "--output=json"]));
}

async function resend(page, fixture) {
  await operate(fixture, "payout pause");
  await enter(page, fixture, 1);
  await open(page, "Finance");
  await button(page, "Move funds").click();
  await field(page, "From").selectOption("reserve");
  await field(page, "To").selectOption("mature");
  const loseResponse = async (route) => {
    const headers = { ...(await route.request().allHeaders()), "sec-fetch-site": "same-origin" };
    await route.fetch({ headers });
    await route.abort();
  };
  await page.route("**/admin/v1/funds/move?*", loseResponse, { times: 1 });
  await send(page, { Address: stranger.address, "Amount (XEL)": "250", Reason: "a typo" });
  await dialog(page).getByRole("alert").waitFor();
  // By then, the page knows the number of the next move.
  await page.waitForResponse(async (response) => {
    return response.url().includes("/admin/v1/fees") && (await response.json()).next_move === 2;
  });
  await field(dialog(page), "Reason").press("Enter");
  await dialog(page).getByText("made in the meantime").waitFor();
  const { balance_atomic } = await read(fixture, `/miners/${stranger.address}`);
  assert.equal(balance_atomic, String(250 * XEL));
  await page.keyboard.press("Escape");
  await region(page, "Waiting for confirmation").getByText("a typo").waitFor();
  await inspectPage(page, "panel-waiting");
  const { pool } = fixture;
  const status = JSON.parse(await pool.run(["payout", "status", pool.config(1), "--output=json"]));
  await operate(fixture, "pool confirm", String(status.waiting_moves[0].entry.index));
}

async function reverse(page, fixture) {
  const { pool } = fixture;
  const payouts = async () => (await read(fixture, "/payouts"))?.items ?? [];
  await operate(fixture, "miner adjust", BYSTANDER, "--credit=5XEL", "--account=reserve");
  await operate(fixture, "payout resume");
  const { id } = await pool.untilStable("a payout that waits", async () =>
    (await payouts()).find((it) => it.awaits_approval),
  );
  await enter(page, fixture, 2);
  await open(page, "Audit log");
  await button(row(page, "a typo"), "Reverse").click();
  await dialog(page).getByText("This stops 250 XEL").waitFor();
  await inspectPage(page, "panel-undo");
  await confirm(page);
  await dialog(page).getByText("Stopped 250.00 XEL").waitFor();
  await page.keyboard.press("Escape");
  const paid = await pool.untilStable("the next payout", async () =>
    (await payouts()).find((it) => it.id > id && it.status === "confirmed"),
  );
  const payees = (await read(fixture, `/payouts/${paid.id}`)).transfers.map((it) => it.address);
  assert.ok(payees.includes(BYSTANDER) && !payees.includes(stranger.address), String(payees));
  const credit = row(page, /(?<![\d.])5\sXEL/).filter({ has: button(page, "Reverse") });
  await button(credit, "Reverse").click();
  await dialog(page)
    .getByText(/^Too late for [45](\.\d+)?\sXEL/)
    .waitFor();
}

async function removeHolds(page, fixture) {
  const helper = { name: "helper", password: PASSWORD };
  const file = join(fixture.pool.directory, "helper-password");
  writeFileSync(file, PASSWORD, { mode: 0o600 });
  await operate(
    fixture,
    "account create",
    helper.name,
    "--role=support",
    `--password-file=${file}`,
  );
  await operate(fixture, "payout hold", seller.address);
  await enter(page, fixture, 3, helper);
  await open(page, "Payouts");
  await tab(page, "Holds");
  await page.getByText("Only a cashier or an owner can remove this hold").waitFor();
  assert.equal(await button(page, "Remove hold").count(), 0);
  await operate(fixture, "payout unhold", seller.address);
  await change(page, "Hold an address", { Address: seller.address, Reason: "a ticket" });
  await change(page, "Remove hold", {}, row(page, "a ticket"));
  await row(page, "a ticket").waitFor({ state: "detached" });
}

async function reject(page, fixture) {
  const { pool } = fixture;
  const unapproved = async () =>
    (await gatewayStatus(fixture)).open_sales.find((it) => it.awaits_approval);
  await becomeSeller(page, fixture, seller);
  const { id } = await until("a sale that waits", unapproved);
  await operate(fixture, "gateway pause", "paypal");
  await operate(fixture, "gateway approve", String(id));
  await pool.advanceClock(OVER_A_DAY_MS);
  await until("the sale to be returned", async () => {
    return (await gatewayStatus(fixture)).open_sales.length === 0;
  });

  await enter(page, fixture, 1);
  const approved = region(page, "Approved payments that have not been sent");
  await page.goto(`${pool.panel(1)}/panel/miners?id=${seller.address}`);
  await approved.waitFor();
  await open(page, "Payouts");
  await tab(page, "Gateways");
  await approved.getByText("19.75 USD").waitFor();
  await inspectPage(page, "panel-approved");
  await change(page, "Reject", {}, approved);
  await approved.waitFor({ state: "detached" });

  await operate(fixture, "gateway resume", "paypal");
  await pool.advanceClock(OVER_A_DAY_MS);
  await operate(fixture, "price set", "100");
  await until("a sale that needs a new approval", unapproved);
  const miner = await read(fixture, `/miners/${seller.address}`);
  assert.equal(miner.sold_atomic, "0");
}
