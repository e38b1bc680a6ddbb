// Routine events in an account's first days: a forgotten password, a lost phone, and a promoter
// without a rig.
import assert from "node:assert/strict";
import { before, test } from "node:test";
import { addAuthenticator, change, confirm } from "./accounts.mjs";
import { inspectPage } from "./inspect.mjs";
import { json, startMiner, startWallet, until } from "./pool.mjs";
import {
  beginSecuring,
  button,
  dialog,
  field,
  finishSecuring,
  link,
  loggedIn,
  logOut,
  PASSWORD,
  register,
  requestReset,
  sendCode,
  sendPassword,
  takeCodes,
  visit,
} from "./user.mjs";
import { offerWallet, signWith } from "./wallet.mjs";

const DAY_MS = 86_400_000;

export function recoveryTests(fixture) {
  const withWallet = (name, seed, steps) =>
    test(name, async () => {
      const wallet = await startWallet(fixture.pool, seed);
      await visit({ ...fixture, wallet }, steps).finally(wallet.stop);
    });
  before(() =>
    fixture.pool.run(["pool", "set", fixture.pool.config(1), "incentives.referral", "5%", "--yes"]),
  );
  withWallet("a reset on the second day lists its effects, and the rig keeps mining", 71, reset);
  test("a replaced phone cannot log in after securing, and a recovery code ends it", () =>
    visit(fixture, losePhone));
  test("securing says that a thief has turned off 2FA and alerts", () => visit(fixture, turnOff));
  test("a passkey that a stolen cookie added does not survive securing", () =>
    visit(fixture, stealCookie));
  withWallet(
    "a promoter gets a link without mining, and the panel names the commissions",
    72,
    promote,
  );
}

async function prove(page, wallet, path) {
  await offerWallet(page, signWith(wallet));
  await page.goto(new URL(path, page.url()).href);
  await field(page, "XELIS address").fill(wallet.address);
  await page.getByRole("button", { name: "Prove ownership" }).click();
  await button(page, "Get message to sign").click();
  await button(page, "Sign with wallet").click();
  await dialog(page).waitFor({ state: "detached" });
}

export async function listed(page, name) {
  const list = page.getByRole("list", { name });
  await list.waitFor();
  return (await list.getByRole("listitem").allTextContents()).map((line) =>
    line.replace(/[:,] xet:.*/, ""),
  );
}

async function reset(page, fixture) {
  const { pool, mailbox, wallet } = fixture;
  const to = "second-day@example.org";
  const miner = `/miners/${wallet.address}`;
  const shares = async () => (await json(`${pool.api(1)}/api/v1${miner}`))?.shares ?? 0;
  await until("a share", shares).finally(startMiner(pool.stratum(1), wallet.address, "rig"));
  await register(page, fixture, "second-day", wallet.address);
  await addMailbox(page, fixture, to);
  await prove(page, wallet, "/account");
  await link(page.locator("main"), "Payouts").click();
  await field(page, "Minimum payout (XEL)").fill("5");
  await page.keyboard.press("Enter");
  await page.getByText("Saved.", { exact: true }).waitFor();
  const { token } = await change(page, "POST", `/..${miner}/tokens`, { label: "hall" });
  assert.match(token, /^rpt_/);

  await pool.advanceClock(DAY_MS);
  await requestReset(page, "second-day");
  await page.goto(await mailbox.find(to, /http\S+\/account\/reset#\S+/));
  assert.deepEqual(await listed(page, "You lose"), [
    "Minimum payout: 5 XEL",
    "Proof of ownership",
    "Mining token: hall",
  ]);
  await field(page, "New password").fill(PASSWORD);
  await inspectPage(page, "recovery_reset");
  await button(page, "Set password").click();
  await mailbox.find(to, /Removed: Minimum payout of 5 XEL .*\s+Restored: Minimum payout of/);
  const earlier = await shares();
  const stop = startMiner(pool.stratum(1), wallet.address, "rig", `--password=${token}`);
  await until("a share with the revoked token", async () => (await shares()) > earlier).finally(
    stop,
  );
  await link(page, "Go to login").click();
  await sendPassword(page, "second-day");
  await page.getByRole("cell", { name: "Tracked" }).waitFor();
}

async function addPasskey(page, name) {
  await addAuthenticator(page);
  await field(page, "Device name").fill(name);
  await button(page, "Add passkey").click();
  return takeCodes(page);
}

async function losePhone(lost, fixture) {
  await register(lost, fixture, "lost-phone");
  await link(lost, "Settings").click();
  const [code, spare] = await addPasskey(lost, "Old phone");
  await logOut(lost);
  await visit(fixture, async (page) => {
    await page.goto(`${fixture.balancer.url}/account/settings`);
    await sendPassword(page, "lost-phone");
    await sendCode(page, code);
    await confirm(page, "Remove", "Old phone");
    await addPasskey(page, "New phone");
    await button(page, "Secure account").click();
    await button(page, "Use a passkey").click();
    const [passkey, codes] = await listed(page, "Changed recently");
    assert.match(passkey, /^Passkey: New phone, set up on /);
    assert.match(codes, /^Recovery codes: set up on /);
    await inspectPage(page, "recovery_secure");
    await finishSecuring(page);
    await button(page, "Use a passkey").click();
    await loggedIn(page);
    await page.goto(`${fixture.balancer.url}/account/settings`);
    await button(page, "End old methods now").click();
    await inspectPage(page, "recovery_end");
    await sendCode(page, spare);
    await page.getByText("Pending changes").waitFor({ state: "detached" });
  });
  await button(lost, "Use a passkey").click();
  await lost.getByRole("alert").waitFor();
  assert.equal(await button(lost, "Log out").count(), 0);
}

export async function addMailbox(page, { mailbox }, to) {
  const { id } = await change(page, "POST", "/contacts", { way: "mail", to });
  const code = await mailbox.find(to, /\b[0-9A-Z]{4}-[0-9A-Z]{4}\b/);
  await change(page, "PUT", `/contacts/${id}/confirmation`, { code });
  return id;
}

async function turnOff(page, fixture) {
  const to = "turned-off@example.org";
  await register(page, fixture, "turned-off");
  await link(page, "Settings").click();
  const codes = await addPasskey(page, "Phone");
  const id = await addMailbox(page, fixture, to);
  await visit(fixture, async (thief) => {
    await thief.goto(`${fixture.balancer.url}/account/settings`);
    await sendPassword(thief, "turned-off");
    await sendCode(thief, codes[0]);
    await confirm(thief, "Remove", "Phone");
    await change(thief, "PATCH", `/contacts/${id}`, { is_on: false });
  });
  await page.reload();
  await beginSecuring(page);
  await finishSecuring(page);
  await page.reload();
  await page.getByText("(2FA) is off, so the password alone logs in.").waitFor();
  await page.getByText("Alerts are off").waitFor();
  await inspectPage(page, "recovery_unprotected");
  await fixture.mailbox.find(to, /2FA is off/);

  await link(page, "Turn on alerts").click();
  await sendPassword(page, "turned-off");
  await button(page, "Turn on").click();
  await link(page, "Turn on alerts").waitFor({ state: "detached" });
  await link(page, "Turn on 2FA").click();
  await field(page, "Device name").fill("Phone");
  await button(page, "Add passkey").click();
  await takeCodes(page);
  await link(page, "Turn on 2FA").waitFor({ state: "detached" });
}

async function stealCookie(page, fixture) {
  await register(page, fixture, "stolen-cookie");
  await link(page, "Settings").click();
  const codes = await addPasskey(page, "Phone");
  await logOut(page);
  await sendPassword(page, "stolen-cookie");
  await sendCode(page, codes[0]);
  await loggedIn(page);
  await visit(fixture, async (thief) => {
    await thief.context().addCookies(await page.context().cookies());
    await thief.goto(`${fixture.balancer.url}/account/settings`);
    await addAuthenticator(thief);
    await field(thief, "Device name").fill("Thief");
    await button(thief, "Add passkey").click();
    await button(thief, "Remove Thief").waitFor();

    await beginSecuring(page);
    await sendCode(page, codes[1]);
    assert.match((await listed(page, "You lose")).join("\n"), /^Passkey: Thief, set up on .*$/);
    await finishSecuring(page);
    await thief.reload();
    await button(thief, "Use a passkey").click();
    await thief.getByRole("alert").waitFor();
    assert.equal(await button(thief, "Log out").count(), 0);
  });
}

async function promote(page, fixture) {
  await register(page, fixture, "promoter");
  await prove(page, fixture.wallet, "/account/payouts?view=fees");
  await button(page, "Create referral code").click();
  const [, code] = /ref=(\w+)/.exec(await page.getByText(/\/start\?ref=/).textContent());
  assert.equal(await field(page, "Commission address").inputValue(), fixture.wallet.address);
  await inspectPage(page, "recovery_promoter");

  const { name, password } = fixture.pool.operator();
  await page.goto(`${fixture.pool.panel(1)}/panel/accounts?id=promoter`);
  await sendPassword(page, name, password);
  await page.getByText(code).waitFor();
  for (const action of ["Suspend", "Delete"]) {
    await page.getByRole("button", { name: action }).click();
    await dialog(page)
      .getByText(/commissions .*0 referred, 0 XEL earned/)
      .waitFor();
    await page.keyboard.press("Escape");
  }
}
