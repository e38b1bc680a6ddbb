// What a link reveals, what a removal ends, and which phone works after a password reset.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { change } from "./accounts.mjs";
import { formSteps } from "./forms.mjs";
import { becomeSeller, startWithPayPal } from "./gateways.mjs";
import { inspectPage } from "./inspect.mjs";
import { json, until } from "./pool.mjs";
import { addMailbox, listed } from "./recovery.mjs";
import { totp } from "./totp.mjs";
import {
  button,
  dialog,
  field,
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

/** The demo's miners: Alice has `garage` and `cellar`, and Bob has `attic`. */
const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const BOB = "xet:gpw20kcesg7dfpxwvwtrmj7ygumysq92xv3wl4fpr7327yhcaywqqjdh97c";
const TOTP_STEP_MS = 30_000;

export function accessTests(fixture) {
  const shared = { wallet: null, stepsAhead: 0 };
  before(async () => {
    shared.wallet = await startWithPayPal(fixture);
    const { pool } = fixture;
    await pool.run(["pool", "set", pool.config(1), "incentives.referral", "5%", "--yes"]);
  });
  after(() => shared.wallet?.stop());
  const scenario = (name, steps, options) =>
    test(name, () => visit({ ...fixture, shared }, steps, options));
  scenario("a customer's link shows one group or address, and nothing else", limitLinks);
  scenario("removing an address and deleting the account list what ends", remove);
  scenario("a window that shows one account cannot delete another", twoWindows);
  scenario("every form names the cause and the limit of an invalid value", formSteps);
  // These move the clock.
  scenario("a reset accepts the new phone, and the lost one stays out", lostPhone, {
    view: "phone",
  });
  scenario("a reset undoes a 2FA change that the user did not make", thiefsPhone);
}

async function limitLinks(page, fixture) {
  const workers = async (address) =>
    (await json(`${fixture.pool.api(1)}/api/v1/miners/${address}/workers`))?.items.length ?? 0;
  await until("three workers", async () => (await workers(ALICE)) + (await workers(BOB)) >= 3);
  await register(page, fixture, "hosting", ALICE);
  await change(page, "PUT", `/addresses/${BOB}`);
  await change(page, "POST", "/groups", { name: "Customer", prefixes: [{ text: "garage" }] });
  await change(page, "POST", "/groups", { name: "Competitor", prefixes: [{ text: "cellar" }] });
  await page.goto(`${fixture.balancer.url}/account/settings`);
  await page.getByText("with balances, earnings and payouts").waitFor();
  const ofGroup = await createLink(page, /^Group Customer/, "workers and earnings, but no address");
  const ofAddress = await createLink(page, /^Address xet:gpw/, "its balance, earnings and payouts");
  await inspectPage(page, "access_links");

  await openLink(fixture, ofGroup, [ALICE, BOB, "cellar", "attic", "Competitor"], async (guest) => {
    await guest.getByRole("heading", { name: "Customer" }).waitFor();
    await guest.getByText("garage").first().waitFor();
    await guest.getByRole("region", { name: "Earnings" }).waitFor();
    await inspectPage(guest, "access_link_group");
    assert.equal(await guest.locator("main a[href*='/miner/']").count(), 0);
  });
  await openLink(fixture, ofAddress, [ALICE, "garage", "cellar", "Competitor"], async (guest) => {
    await guest.getByRole("cell", { name: "Tracked" }).waitFor();
    await inspectPage(guest, "access_link_address");
    await link(guest, "Workers").click();
    await guest.getByText("attic").first().waitFor();
  });
}

async function createLink(page, option, hint) {
  const choice = field(page, "Shows");
  await choice.selectOption(
    await choice.getByRole("option", { name: option }).getAttribute("value"),
  );
  await page.getByText(hint).waitFor();
  await field(page, "Link name").fill("For you");
  await button(page, "Create link").click();
  const url = await dialog(page).locator("code").textContent();
  await button(page, "I have copied it").click();
  return url;
}

/** Every request with the link must succeed, and no response may contain a secret. */
function openLink(fixture, url, secrets, steps) {
  return visit(fixture, async function guest(page) {
    const responses = [];
    page.on("requestfinished", (request) => {
      if (!request.headers().authorization) return;
      responses.push(request.response().then(async (it) => [it.status(), await it.text()]));
    });
    await page.goto(url);
    await steps(page);
    assert.ok(responses.length >= 3);
    for (const [status, text] of await Promise.all(responses)) {
      assert.equal(status, 200, text);
      assert.deepEqual(
        secrets.filter((secret) => text.includes(secret)),
        [],
      );
    }
  });
}

async function remove(page, fixture) {
  const { wallet } = fixture.shared;
  const warning = /^PayPal payouts end, and the balance is paid to the wallet/;
  await becomeSeller(page, fixture, wallet);
  await change(page, "PUT", "/referrer", { payee: wallet.address });
  await page.goto(`${fixture.balancer.url}/account/settings`);
  await button(page, "Delete account").click();
  await dialog(page).getByText(warning).waitFor();
  await inspectPage(page, "access_delete");
  await page.keyboard.press("Escape");

  await link(page, "Overview").click();
  await page.getByRole("button", { name: /^Remove xet:/ }).click();
  assert.deepEqual(await listed(page, "You lose"), [
    "Payment destination: PayPal",
    "Commission address",
    "Tracking, groups and alerts",
    "Proof of ownership",
  ]);
  await dialog(page).getByText(warning).waitFor();
  await dialog(page).getByText("Your referral commissions stop").waitFor();
  await inspectPage(page, "access_remove");
  await button(dialog(page), "Remove").click();
  await page.getByText("No addresses yet").waitFor();
}

async function twoWindows(page, fixture) {
  await register(page, fixture, "tab1");
  await link(page, "Settings").click();
  await button(page, "Delete account").click();
  await field(page, "Type “tab1” to confirm").fill("tab1");
  // A window that is side by side with the other gets no event, and would not read its account again.
  const isRead = (request) => request.method() === "GET";
  await page.route("**/api/v1/account", (route) => isRead(route.request()) || route.continue());
  const second = await page.context().newPage();
  await second.goto(`${fixture.balancer.url}/account`);
  await logOut(second);
  await register(second, fixture, "tab2");

  await button(page, "Delete permanently").click();
  await dialog(page).getByText("Nothing was changed, because another account").waitFor();
  await second.reload();
  await logOut(second);
  for (const name of ["tab1", "tab2"]) {
    await sendPassword(second, name);
    await logOut(second);
  }
}

/** The pool accepts each time step once, so every accepted code needs a later one. */
async function nextCode({ pool, shared }, secret) {
  await pool.advanceClock(TOTP_STEP_MS);
  shared.stepsAhead += 1;
  return totp(secret, shared.stepsAhead);
}

/** Both codes are for an unused time step, so only its secret can be why the first is rejected. */
async function sendBothCodes(page, fixture, { rejected, accepted }) {
  await sendCode(page, await nextCode(fixture, rejected));
  await page.getByRole("alert").waitFor();
  await sendCode(page, totp(accepted, fixture.shared.stepsAhead));
}

async function setUpApp(page, fixture) {
  await button(page, "Set up app").click();
  const secret = await dialog(page).locator("code").textContent();
  await field(page, "Code from the app").fill(await nextCode(fixture, secret));
  await button(page, "Turn on").click();
  // Neither a tap beside the codes nor a key loses them.
  await button(page, "I have saved them").waitFor();
  await page.mouse.click(2, 2);
  await page.keyboard.press("Escape");
  await page.keyboard.press("Escape");
  return { secret, codes: await takeCodes(page) };
}

/** Replaces the app after a login with a recovery code, and opens a reset link. */
async function replaceAndReset(page, fixture, name) {
  const to = `${name}@example.org`;
  await register(page, fixture, name);
  await link(page, "Settings").click();
  const old = await setUpApp(page, fixture);
  await addMailbox(page, fixture, to);
  await logOut(page);
  await sendPassword(page, name);
  await sendCode(page, old.codes[0]);
  await button(page, "Turn off").click();
  await button(dialog(page), "Turn off").click();
  const current = await setUpApp(page, fixture);
  await requestReset(page, name);
  await page.goto(await fixture.mailbox.find(to, /http\S+\/account\/reset#\S+/));
  await page.getByText(/^The account’s 2FA methods were changed on /).waitFor();
  return { to, old: old.secret, current: current.secret };
}

async function submitReset(page, fixture, phones) {
  await field(page, "New password").fill(PASSWORD);
  await button(page, "Continue").click();
  await sendBothCodes(page, fixture, phones);
  await button(page, "Set password").waitFor();
}

async function finishAndLogIn(page, fixture, name, phones) {
  await button(page, "Set password").click();
  await link(page, "Go to login").click();
  await sendPassword(page, name);
  await sendBothCodes(page, fixture, phones);
  await loggedIn(page);
}

async function lostPhone(page, fixture) {
  const { old, current } = await replaceAndReset(page, fixture, "new-phone");
  const phones = { rejected: old, accepted: current };
  await submitReset(page, fixture, phones);
  assert.match((await listed(page, "Changed recently"))[0], /^Authenticator app: set up on /);
  assert.equal(await page.getByRole("list", { name: /You lose|Returns/ }).count(), 0);
  await inspectPage(page, "access_reset_keep");
  await finishAndLogIn(page, fixture, "new-phone", phones);
}

async function thiefsPhone(page, fixture) {
  const { to, old, current } = await replaceAndReset(page, fixture, "robbed");
  const phones = { rejected: current, accepted: old };
  await field(page, "I did not set this up").check();
  await page.getByText("You need one of the methods from before the change").waitFor();
  await submitReset(page, fixture, phones);
  const [[removed], [restored]] = [await listed(page, "You lose"), await listed(page, "Returns")];
  for (const app of [removed, restored]) assert.match(app, /^Authenticator app: set up on /);
  assert.notEqual(removed, restored);
  await inspectPage(page, "access_reset_revert");
  await finishAndLogIn(page, fixture, "robbed", phones);
  await fixture.mailbox.find(to, /Removed: Authenticator app \(set up on \d/);
  await fixture.mailbox.find(to, /Restored: Authenticator app \(set up on \d/);
}
