// Two owners have dialogs open for every confirming action, and the first changes the state beneath
// the second. The tests build on each other.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { openPage, screenshot } from "./browser.mjs";
import { becomeSeller, startWithPayPal } from "./gateways.mjs";
import { inspectPage } from "./inspect.mjs";
import { confirm, enter, region, row, send, tab } from "./panel.mjs";
import { until } from "./pool.mjs";
import { totp } from "./totp.mjs";
import {
  button,
  dialog,
  field,
  loggedIn,
  PASSWORD,
  sendPassword,
  takeCodes,
  visit,
} from "./user.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const XEL = 100_000_000;
const SECOND = { name: "second", password: PASSWORD };
const OUTDATED = "Nothing was done";
const PAYPAL_URL = "RAFTPOOL__GATEWAYS__PAYPAL__URL";

/** The endpoints whose confirmation the second owner has tried. */
const tried = new Set();
let pool;
let seller;
let first;
let second;

export function confirmationTests(fixture) {
  let provider;
  const scenario = (name, steps) =>
    test(name, () =>
      steps(fixture).catch(async (error) => {
        for (const [which, { page }] of Object.entries({ first, second })) {
          await screenshot(page, `failed-${steps.name}-${which}`);
          console.log(`  ${which} sees:`, await dialog(page).allInnerTexts());
        }
        throw error;
      }),
    );
  before(async () => {
    provider = await startFailingProvider(fixture);
    seller = await startWithPayPal(fixture).finally(() => delete process.env[PAYPAL_URL]);
    pool = fixture.pool;
    const file = join(pool.directory, "second-password");
    writeFileSync(file, PASSWORD, { mode: 0o600 });
    await operate("account create", SECOND.name, "--role=owner", `--password-file=${file}`);
    await pool.fundWallet(1_000 * XEL);
    await operate("pool move", "--from=deposits", "--to=reserve", "--amount=900XEL", "--force");
    [first, second] = [await openPage(fixture.browser), await openPage(fixture.browser)];
    // A page with an unsaved draft asks before it is left.
    for (const { page } of [first, second]) page.on("dialog", (leaving) => leaving.accept());
    await enter(first.page, fixture, 1);
    await enter(second.page, fixture, 2, SECOND);
  });
  after(async () => {
    seller?.stop();
    provider?.close();
    await Promise.all([first?.close(), second?.close()]);
  });
  scenario("settings, branding and the price", settings);
  scenario("a miner's holds, terms, bans and tokens", miner);
  scenario("invitations and accounts", accounts);
  scenario("funds and stray blocks", funds);
  scenario("payouts and their manual credits", payouts);
  scenario("gateways and sales", sales);
  scenario("a block whose fees only one daemon reports", unconfirmedBlock);
  test("no confirming action was left out, and no page had an error", () => {
    const { paths } = JSON.parse(readFileSync(new URL("../panel.openapi.json", import.meta.url)));
    const actions = Object.keys(paths).filter((path) => paths[path].post?.["x-preview"]);
    assert.deepEqual([...tried].sort(), actions.sort());
    const errors = [...first.browserErrors, ...second.browserErrors];
    assert.deepEqual(
      errors.filter((text) => !text.startsWith("Failed to load resource")),
      [],
    );
  });
}

/** Passes everything to the demo's PayPal, except that a payment gets no definite response. */
async function startFailingProvider(fixture) {
  const server = createServer((incoming, outgoing) => {
    const config = fixture.pool && readFileSync(fixture.pool.config(1), "utf8");
    const target = config?.match(/\[gateways\.paypal\][^[]*url = "(.*)"/)?.[1];
    const { method, headers, url } = incoming;
    if (!target || (method === "POST" && url.endsWith("/payouts"))) {
      return outgoing.writeHead(500).end();
    }
    const forwarded = request(new URL(url, target), { method, headers }, (response) =>
      response.pipe(outgoing.writeHead(response.statusCode, response.headers)),
    );
    incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve).unref());
  process.env[PAYPAL_URL] = `http://127.0.0.1:${server.address().port}`;
  return server;
}

const operate = (command, ...rest) =>
  pool.run([...command.split(" "), pool.config(1), ...rest, "--reason=test"]);
const endPause = async () =>
  operate("payout resume", `--pause=${(await read("/status")).pauses[0].id}`);
const read = (path) =>
  first.page.evaluate(async (url) => (await fetch(url)).json(), `/admin/v1${path}`);
const preview = (page) => region(dialog(page), "Preview");

/** Returns steps that go to a page, click a button and fill in its dialog. */
const opening =
  (path, label, fields = {}, within = (page) => page) =>
  async (page) => {
    await page.goto(new URL(`/panel${path}`, page.url()).href);
    await button(await within(page), label).click();
    for (const [name, text] of Object.entries(fields)) {
      const input = field(dialog(page), name);
      const isSelect = await input.evaluate((element) => element.tagName === "SELECT");
      await (isSelect ? input.selectOption(text) : input.fill(text));
    }
  };

/**
 * Both owners open a dialog, and the first confirms. The click of the second must then change
 * nothing, and the dialog must show `expected`. It stays open.
 */
async function race(open, expected, openFirst = open) {
  const { page } = second;
  const previewed = page.waitForResponse((it) => it.url().endsWith("/preview") && it.ok());
  await Promise.all([open(page), openFirst(first.page)]);
  await preview(page).waitFor();
  tried.add(new URL((await previewed).url()).pathname.replace(/\/preview$/, ""));
  await confirm(first.page, { Reason: "was first" });
  await send(page, { Reason: "came second" });
  await dialog(page).getByRole("alert").waitFor();
  await dialog(page).getByText(expected).first().waitFor();
  assert.deepEqual((await read("/changes?search=came+second")).items, []);
}

async function settings() {
  const editing = (section, label, text, review) => async (page) => {
    await page.goto(new URL(`/panel/${section}`, page.url()).href);
    await field(page, label).fill(text);
    await button(page, review).click();
  };
  const fee = (percent) => editing("settings", "PPLNS fee (%)", percent, "Review");
  await race(fee("1.1"), "changed by someone else", fee("1.2"));
  const brand = (name) => editing("branding", "Pool name", name, "Publish");
  await race(brand("Second"), "published the current branding: “was first”", brand("First"));
  const price = (text) => opening("/money", "Set price", { "Price of 1 XEL": text });
  await race(price("99"), "from 101 USD to 99 USD", price("101"));
  await operate("price set", "100");

  const { page } = second;
  await operate("pool set", "schemes", "pplns,solo,pps", "--yes");
  await editing("settings", "PPS fee (%)", "0", "Review")(page);
  await preview(page).getByText("to 100.0000%").waitFor();
  await inspectPage(page, "panel-ruin");
  assert.ok(await button(dialog(page), "Apply").isDisabled());
  await field(dialog(page), "I accept a risk of ruin of 100%").check();
  await confirm(page);
  await operate("pool set", "schemes", "pplns,solo", "--yes");
}

async function miner() {
  const on = (label, fields, within) =>
    opening(`/miners?id=${seller.address}`, label, fields, within);
  const hold = on("Hold payouts");
  await race(hold, "The address is on hold by");
  await race(on("Remove hold"), "The address is not on hold");
  const minimum = (text) => on("Edit payout settings", { "Minimum payout (XEL)": text });
  await race(minimum("3"), "changes from 2 XEL to 3 XEL", minimum("2"));
  await operate("miner adjust", seller.address, "--credit=0.5XEL", "--account=reserve");
  await race(on("Pay balance"), "“was first”", opening("/payouts", "Pause"));
  await operate("miner adjust", seller.address, "--debit=0.5XEL", "--account=reserve");
  await endPause();
  await race(on("Ban the address"), OUTDATED);
  await race(on("Lift ban"), "is not banned");
  await race(on("Require a token"), "has already been done");
  await race(on("Create token"), "does not require a token", on("Make token optional"));
  await confirm(second.page);
  await race(on("Revoke"), /token/i);
}

async function accounts(fixture) {
  const invite = (name) => opening("/accounts", "Invite operator", { Username: name });
  await race(invite("guest"), "has an open invitation");
  await dialog(first.page).getByRole("heading", { name: "Operator invited" }).waitFor();
  const link = await dialog(first.page).locator("code").textContent();
  await visit(fixture, async function accept(page) {
    await page.goto(link);
    await field(page, "Password").fill(PASSWORD);
    await button(page, "Create account").click();
    await button(page, "Set up 2FA").click();
    const uri = await page.locator('a[href^="otpauth:"]').getAttribute("href");
    await field(page, "Code from the app").fill(totp(new URL(uri).searchParams.get("secret")));
    await button(page, "Turn on").click();
    await takeCodes(page);
    await loggedIn(page);
  });
  await invite("spare")(first.page);
  await confirm(first.page);
  await race(opening("/accounts", "Revoke"), /invitation/i);

  const on = (label, fields) => opening("/accounts?id=guest", label, fields);
  const role = (name) => on("Change role", { Role: name });
  await race(role("cashier"), "from support to cashier", role("support"));
  await race(on("Reset 2FA"), OUTDATED);
  await until("a lock that lasts", async () => {
    const data = { name: "guest", password: "a wrong password" };
    await fetch(`${pool.panel(1)}/api/v1/account/session`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(data),
    });
    await new Promise((resolve) => setTimeout(resolve, 500));
    return (await read("/users/by-name/guest")).locked_until_ms > Date.now() + 20_000;
  });
  await race(on("Unlock"), OUTDATED, role("viewer"));
  await race(on("End sessions"), "The account is suspended", on("Suspend"));
  await race(on("Reactivate"), "already active");
  await race(on("Delete"), /guest/);
}

async function funds() {
  const move = opening("/money", "Move funds", { From: "reserve", "Amount (XEL)": "3" });
  await race(move, /^This move or another one was made/);
  const withdraw = opening("/money", "Withdraw fees", { Address: ALICE, "Amount (XEL)": "1" });
  await race(withdraw, /^Another withdrawal was made/);
  const waiting = (page) =>
    region(page, "Waiting for confirmation").getByRole("listitem").filter({ hasText: "balance" });
  const onWaiting = (label) => opening("/money", label, {}, waiting);
  await race(onWaiting("Confirm"), /awaits no confirmation/, onWaiting("Reverse"));
  const moved = (page) => row(page, /(?<![\d.])3\sXEL/);
  await operate("pool move", "--from=reserve", "--to=fees_pps", "--amount=1XEL");
  await race(opening("/audit", "Reverse", {}, moved), /reversed/i);

  await pool.control("produce_blocks", { miner: pool.wallet().address });
  await until("a stray block", async () => {
    await pool.control("produce_blocks", { count: 2 });
    return (await read("/blocks/stray")).blocks.length > 0;
  });
  await race(opening("/money?tab=strays", "Acknowledge"), "It has been acknowledged by");
  await race(opening("/money?tab=strays", "Distribute", { "Reward scheme": "pps" }), /block/i);
}

async function payouts() {
  const on = (label) => opening("/payouts", label);
  const waiting = async () => (await read("/status")).open_payouts.find((it) => it.awaits_approval);
  await race(on("Pause"), `paused by ${pool.operator().name}: “was first”`);
  assert.equal((await read("/status")).payouts_paused_reason, "was first");
  await operate("pool set", "payout_approval_above", "100XEL", "--yes");
  await operate("pool set", "payout_two_approvals", "true", "--yes");
  await operate("miner adjust", ALICE, "--credit=200XEL", "--account=reserve");
  await race(on("Resume"), "have already been resumed by");
  await pool.untilStable("a payout that waits", waiting);

  await race(on("Approve"), "the payout is signed and sent. This cannot be undone.");
  assert.equal((await waiting()).approvals.length, 1);
  await inspectPage(second.page, "panel-approval");
  await button(
    dialog(second.page).getByRole("listitem").filter({ hasText: "200" }),
    "Reverse",
  ).click();
  await preview(second.page).getByText("This stops").waitFor();
  await second.page.keyboard.press("Escape");
  await race(on("Reject"), `It was rejected by ${pool.operator().name}`);

  await endPause();
  await pool.untilStable("the next payout", waiting);
  await operate("payout pause");
  // Shares and blocks arrive between these previews and their confirmations.
  for (const { page } of [first, second]) {
    await on("Approve")(page);
    await preview(page).waitFor();
    await pool.findBlock();
    await confirm(page);
  }
  await race(on("Cancel payout"), `It was cancelled by ${pool.operator().name}`);
  await operate("pool set", "payout_two_approvals", "false", "--yes");
  await operate("pool set", "payout_approval_above", "none", "--yes");
  await operate("payout resume");
}

async function sales(fixture) {
  const sale = async (isWanted) => (await read("/gateways")).open_sales.find(isWanted);
  const inGateways = async (page) => {
    await tab(page, "Gateways");
    return page;
  };
  const on = (label, fields, within) => opening("/payouts", label, fields, within);
  await race(on("Pause PayPal", {}, inGateways), "PayPal has already been paused by");
  await race(on("Resume PayPal", {}, inGateways), "PayPal has already been resumed");

  await operate("pool set", "gateway.approval_above", "10USD", "--yes");
  await operate("miner set", seller.address, "--threshold-atomic=0");
  await visit(fixture, (page) => becomeSeller(page, fixture, seller));
  const { id } = await until("a sale that waits", () => sale((it) => it.awaits_approval));
  const decisions = (page) => region(page, "Payments that need a decision");
  await race(on("Reject", {}, decisions), "already been approved by", async (page) => {
    await operate("gateway pause", "paypal");
    await on("Approve", {}, decisions)(page);
  });
  await second.page.keyboard.press("Escape");
  await operate("gateway resume", "paypal");
  await until("an attempt", () => sale((it) => it.status === "sending"));
  await operate("gateway resolve", String(id), "--from=sending", "--as=unknown");
  const paid = on("Mark as paid", { "Provider’s payment ID": "PAID-1" });
  await race(paid, `It was resolved by ${pool.operator().name}`, on("Return"));

  await pool.advanceClock(25 * 3_600_000);
  for (const [{ page }, { name, password }] of [
    [first, pool.operator()],
    [second, SECOND],
  ]) {
    await page.reload();
    await sendPassword(page, name, password);
    await loggedIn(page);
  }
  await operate("price set", "100");
  await until("the next sale", () => sale((it) => it.awaits_approval));
  await race(on("Approve", {}, decisions), "It was rejected by", on("Reject", {}, decisions));
}

async function unconfirmedBlock() {
  // The contract's caller must first mine enough to pay for the gas.
  await pool.control("produce_blocks", { count: 200 });
  // The leader has no other daemon to ask.
  const { leader_id } = await read("/status");
  for (const daemon of [0, 1, 2].filter((it) => it !== leader_id - 1)) {
    await pool.control("daemon", { daemon, on: false });
  }
  await pool.withEasyBlocks(async () => {
    await pool.control("auto_mine", { every_ms: null });
    await pool.control("call_contract", { gas_atomic: 75 * XEL });
    await until(
      "a block with the call",
      async () => (await pool.networkState()).mempool.length === 0,
    );
  });
  const [, hash, amount] = await pool.untilStable("a block that cannot settle", async () => {
    const alarms = JSON.stringify(await read("/health"));
    return alarms.match(/([0-9a-f]{64})[^"]*? a reward of ([\d.]+) XEL/);
  });
  const fields = { "Block hash": hash, "Amount (XEL)": amount };
  await race(opening("/money?tab=strays", "Confirm a block", fields), /block/i);
}
