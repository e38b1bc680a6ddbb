// "Alert me", from the miner page to a verified channel, on one device and on two.
import assert from "node:assert/strict";
import { test } from "node:test";
import { inspectPage } from "./inspect.mjs";
import { json, until } from "./pool.mjs";
import {
  button,
  field,
  link,
  loggedIn,
  onOtherDevice,
  PASSWORD,
  requestReset,
  sendPassword,
  visit,
} from "./user.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const MAILBOX = "alerts@example.org";
const NEW_PASSWORD = "walnut ferry candle ninety";
const VERIFY_LINK = /http\S+\/account\/verify#\S+/;
const VERIFIED = "The channel is verified and receives your alerts.";
const STEPS_MAX = 6;

export function alertTests(fixture) {
  test("on a phone: an offline alert by email takes at most six taps or fields", () =>
    visit(fixture, alertByMail, { view: "phone" }));
  test("emails that are read on a phone verify a desktop's channel and reset its password", () =>
    visit(fixture, codeFromPhone));
  test("a login on the phone verifies the channel, but delays its use for a reset", () =>
    visit(fixture, loginOnPhone));
}

async function alertByMail(page, fixture) {
  let steps = 0;
  const step = (action) => {
    steps += 1;
    return action;
  };
  await openMiner(page, fixture);
  await step(link(page, "Alert me").tap());
  await step(field(page, "Email address").fill(MAILBOX));
  await step(field(page, "Password").fill(PASSWORD));
  await inspectPage(page, "alert_setup");
  await step(button(page, "Turn on alerts").tap());
  await field(page, "Verification code").waitFor();
  // Opening the email counts as a tap.
  const url = await step(fixture.mailbox.find(MAILBOX, VERIFY_LINK));
  await step(page.goto(url));
  await page.getByText(VERIFIED).waitFor();
  assert.ok(steps <= STEPS_MAX, `${steps} taps or fields`);

  assert.deepEqual(
    (await api(page, "")).addresses.map(({ address }) => address),
    [ALICE],
  );
  assert.deepEqual(
    (await api(page, "/contacts")).items.map(({ state }) => state),
    ["on"],
  );
  const { kinds } = await api(page, "/notices/settings");
  for (const wanted of ["worker_silent", "worker_back"]) {
    assert.ok(
      kinds.some(({ kind, is_on }) => kind === wanted && is_on),
      wanted,
    );
  }
  await deleteAccount(page);
}

async function codeFromPhone(page, fixture) {
  const to = "two-devices@example.org";
  const { url } = await requestAlerts(page, fixture, to);
  await onOtherDevice(fixture, url, async (phone) => {
    const code = await phone.getByRole("code").textContent();
    await inspectPage(phone, "verify_code");
    await field(page, "Verification code").fill(code);
  });
  assert.equal((await api(page, "/contacts")).items[0].state, "unconfirmed");
  await button(page, "Verify").click();
  await page.getByText(VERIFIED).waitFor();

  await link(page, "Manage notifications").click();
  await requestReset(page, to);
  const reset = await fixture.mailbox.find(to, /http\S+\/account\/reset#\S+/);
  await onOtherDevice(fixture, reset, async (phone) => {
    await field(phone, "New password").fill(NEW_PASSWORD);
    await button(phone, "Set password").click();
    await link(phone, "Go to login").click();
    await sendPassword(phone, to, NEW_PASSWORD);
    await loggedIn(phone);
    await deleteAccount(phone);
  });
}

/** P13: whoever logs in second may be an intruder, and must not gain a recovery method at once. */
async function loginOnPhone(page, fixture) {
  const { name, url } = await requestAlerts(page, fixture, "second-login@example.org");
  await onOtherDevice(fixture, url, async (phone) => {
    await phone.getByText("Log in here instead").tap();
    await phone.getByText("reset your password for 48 hours").waitFor();
    await sendPassword(phone, name);
    await phone.getByText(VERIFIED).waitFor();
  });
  await page.getByText(VERIFIED).waitFor();
  const { pending } = await api(page, "/security");
  assert.deepEqual(
    pending.map(({ kind }) => kind),
    ["contact_added"],
  );
  await deleteAccount(page);
}

/** Submits the form, and returns the suggested username and the emailed link. */
async function requestAlerts(page, fixture, to) {
  await openMiner(page, fixture);
  await link(page, "Alert me").click();
  await field(page, "Email address").fill(to);
  await field(page, "Password").fill(PASSWORD);
  const name = await field(page, "Username").inputValue();
  await button(page, "Turn on alerts").click();
  return { name, url: await fixture.mailbox.find(to, VERIFY_LINK) };
}

async function openMiner(page, fixture) {
  await until(
    "a share",
    async () => (await json(`${fixture.pool.api(2)}/api/v1/miners/${ALICE}`))?.shares > 0,
  );
  await page.goto(`${fixture.balancer.url}/miner/${ALICE}`);
}

function api(page, path) {
  return page.evaluate(async (url) => (await fetch(url)).json(), `/api/v1/account${path}`);
}

async function deleteAccount(page) {
  const status = await page.evaluate(
    async () => (await fetch("/api/v1/account", { method: "DELETE" })).status,
  );
  assert.equal(status, 204, "the account is deleted");
}
