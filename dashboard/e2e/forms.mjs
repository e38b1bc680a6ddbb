// Sends an invalid value through every form of the site, against a real pool. The admin panel shows
// the server's own text instead.
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { change } from "./accounts.mjs";
import { addMailbox } from "./recovery.mjs";
import { totp } from "./totp.mjs";
import {
  beginSecuring,
  button,
  dialog,
  field,
  link,
  PASSWORD,
  register,
  requestReset,
} from "./user.mjs";
import { offerWallet, signWith } from "./wallet.mjs";

const SOURCES = new URL("../src/", import.meta.url);
/** It is valid, and has never mined. */
const IDLE = "xet:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqt98v9u";
const NAME = "careless";
const LONG = "я".repeat(38);
const TOO_LONG = /^Too long: 76 bytes \(maximum 64\)/;
const TOO_SHORT = /at least 15 characters/;
const BAD_NAME = /^A username has 3 to 32 /;
const BAD_ADDRESS = /address/i;
const WRONG_LOGIN = /^Wrong username, password or code/;

/** The files that have both a form and a field to type in. */
function formFiles() {
  const files = readdirSync(SOURCES, { recursive: true });
  return files.filter((file) => {
    if (!file.endsWith(".tsx") || /\.test\.|^features\/panel\//.test(file)) return false;
    const source = readFileSync(new URL(file, SOURCES), "utf8");
    const hasField = /<(Text|Name|Password|NewPassword)Field\b|<TextArea\b|field\.element/;
    return /<(Form|form|FactorsForm)\b/.test(source) && hasField.test(source);
  });
}

export async function formSteps(page, fixture) {
  const tried = new Set();
  const forms = {
    open: (path) => page.goto(`${fixture.balancer.url}${path}`),
    /** Fills in the fields, submits the last one's form, and waits for that form's error. */
    async rejects(file, values, error, within = page) {
      tried.add(file);
      let input;
      for (const [label, value] of Object.entries(values)) {
        input = field(within, label);
        await input.fill(value);
      }
      await input.press("Enter");
      await input.locator("xpath=ancestor::form").getByRole("alert").getByText(error).waitFor();
    },
  };
  for (const steps of [visitor, entry, groups, settings, notifications, owner, reset]) {
    await steps(page, forms, fixture);
  }
  assert.deepEqual([...tried].sort(), formFiles().sort());
}

async function visitor(page, { open, rejects }) {
  await open("/");
  const search = { "Find a miner by address": "xet:abc" };
  await rejects("ui/pool/address-search.tsx", search, BAD_ADDRESS, page.locator("main"));
  await open("/start");
  await rejects("features/start/setup-form.tsx", { "Your XELIS address": "xel!" }, BAD_ADDRESS);
  await open("/calculator");
  await rejects("features/calculator/form.tsx", { "Your hashrate": "-1" }, /greater than zero/);
}

async function entry(page, { open, rejects }, fixture) {
  const file = (name) => `features/account/entry/${name}.tsx`;
  await open("/account");
  await rejects("ui/login/form.tsx", { Username: "nobody", Password: PASSWORD }, WRONG_LOGIN);
  await open("/account/forgot");
  const owned = { Username: "_", "Address owned by the account": IDLE };
  await rejects(file("forgot-page"), owned, BAD_NAME);
  await open(`/account/alerts?track=${IDLE}`);
  await rejects(file("alerts-page"), { "Email address": "a@b.org", Password: "x" }, TOO_SHORT);
  await open("/account/register");
  for (const [Username, Password, error] of [
    ["_x", PASSWORD, BAD_NAME],
    [NAME, "short", TOO_SHORT],
    [NAME, PASSWORD.repeat(10), /at most 256 characters/],
    [NAME, "a".repeat(20), /hard to guess/],
    ["hosting", PASSWORD, /username is taken/],
  ]) {
    await rejects(file("register-page"), { Username, Password }, error);
  }
  await offerWallet(page, signWith(fixture.shared.wallet));
  await register(page, fixture, NAME, fixture.shared.wallet.address);
  await addMailbox(page, fixture, `${NAME}@example.org`);
  const unmined = { "XELIS address": IDLE };
  await rejects("features/account/addresses/follow-panel.tsx", unmined, /no accepted shares/);
}

async function groups(page, { open, rejects }) {
  await change(page, "POST", "/groups", { name: "Hall", prefixes: [{ text: "hall-" }] });
  await open("/account/workers");
  await button(page, "New group").click();
  for (const [Name, prefix, error] of [
    ["hall", "", /already have a group with this name/],
    ["Shed", "hall-", /Another group already has this prefix/],
    ["Shed", "rack*-01", /^A prefix has at most 32 .* a \* only at its end/],
    [LONG, "", TOO_LONG],
    ["no group", "", /used by the list of workers/],
    [" ", "", /^Enter a name/],
  ]) {
    await rejects("features/account/groups/group-form.tsx", { Name, "Name prefix": prefix }, error);
  }
  await page.keyboard.press("Escape");
  await button(page, "Rename rig").click();
  await rejects("features/account/groups/workers-table.tsx", { "Private name": LONG }, TOO_LONG);
}

async function settings(page, { open, rejects }) {
  const file = (name) => `features/account/${name}.tsx`;
  await open("/account/settings");
  await rejects(file("security/password"), { "New password": "short" }, TOO_SHORT);
  await rejects(file("security/passkeys"), { "Device name": LONG }, TOO_LONG);
  await rejects(file("access/key-form"), { "Link name": LONG }, TOO_LONG);
  await button(page, "Set up app").click();
  await rejects("ui/login/totp-form.tsx", { "Code from the app": "12" }, /6-digit code/);
  await page.keyboard.press("Escape");
  await button(page, "Delete account").click();
  await rejects(file("data/sections"), { [`Type “${NAME}” to confirm`]: "x" }, /does not match/);
  await page.keyboard.press("Escape");

  // Authentication lasts five minutes, so only the request for it is mocked.
  const stale = { status: 403, json: { code: "step_up_required" } };
  await page.route("**/account/export", (route) => route.fulfill(stale), { times: 1 });
  await button(page, "Download my data").click();
  await rejects("ui/login/step-up.tsx", { Password: "wrong" }, WRONG_LOGIN, dialog(page));
  await page.keyboard.press("Escape");

  await beginSecuring(page);
  const securing = page.getByRole("region", { name: "Secure your account" });
  await rejects(file("security/securing"), { "New password": "short" }, TOO_SHORT, securing);
}

async function notifications(page, { open, rejects }) {
  const file = (name) => `features/account/notifications/${name}.tsx`;
  await change(page, "POST", "/contacts", { way: "mail", to: "second@example.org" });
  await open("/account/notifications");
  // On a slow machine, the authentication from the last login expires in the meantime.
  await page.addLocatorHandler(field(dialog(page), "Password"), async (password) => {
    await password.fill(PASSWORD);
    await password.press("Enter");
  });
  await rejects(file("code-form"), { "Verification code": "0000-0000" }, /Attempts left: 4/);
  await field(page, "Quiet hours").click();
  await rejects(file("hours-panel"), { From: "22:00", Until: "22:00" }, /at different times/);
  await button(page, "Add exception").click();
  const worker = dialog(page).locator("form > div:has(input[list])");
  await rejects(file("rule-form"), { Worker: "no such" }, /no recorded worker/, worker);
  await page.keyboard.press("Escape");
  await button(page, "Add channel").click();
  await page.getByRole("combobox", { name: "Channel type" }).selectOption("mail");
  const mail = { "Email address": "nobody" };
  await rejects(file("contacts-panel"), mail, /Reason: expected an email address such as/);
}

async function owner(page, { open, rejects }, { shared: { wallet } }) {
  await open("/account");
  await page.getByRole("button", { name: "Prove ownership" }).click();
  await button(page, "Get message to sign").click();
  await page.getByText("Sign on the command line", { exact: true }).click();
  await rejects(
    "ui/signing/steps.tsx",
    { Signature: await signWith(wallet)("other") },
    /not match/,
  );
  await button(page, "Sign with wallet").click();
  await page.getByRole("cell", { name: "Owned" }).waitFor();

  await link(page.locator("main"), "Payouts").click();
  const minimum = { "Minimum payout (XEL)": "999999999999" };
  await rejects("ui/pool/minimum-payout.tsx", minimum, /^Enter at most 18,400,000/);
  await field(page, "Receive payouts by").selectOption("paypal");
  const paypal = { "PayPal email address": "nobody" };
  await rejects("features/account/payouts/method.tsx", paypal, /valid email address/);

  await open(`/miner/${wallet.address}?tab=settings`);
  for (const [code, error] of [
    ["x", /^Enter the 10 letters and digits/],
    ["0123456789", /Reason: .*is not a valid referral code for this pool/],
  ]) {
    await rejects("ui/incentives/binding.tsx", { "Referral code or link": code }, error);
  }
  await button(page, "Edit label for rig").click();
  await rejects("features/miner/settings/label-row.tsx", { "Label for rig": LONG }, TOO_LONG);
  await page.getByRole("heading", { name: "Tokens" }).click();
  await rejects("features/miner/settings/token-form.tsx", { "Token name": LONG }, TOO_LONG);
  await field(page, "Token name").fill("once");
  await button(page, "Create token").dblclick();
  await button(page, "I have copied it").click();
  await page.reload();
  await button(page, "Revoke token “once”").first().waitFor();
  assert.equal(await button(page, "Revoke token “once”").count(), 1);

  await change(page, "DELETE", `/addresses/${wallet.address}`);
  await open("/account/payouts?view=fees");
  await rejects("features/account/fees/prove-payee.tsx", { "XELIS address": "x" }, BAD_ADDRESS);
}

async function reset(page, { rejects }, fixture) {
  const { secret } = await change(page, "POST", "/totp");
  await change(page, "PUT", "/totp", { secret, code: totp(secret) });
  await requestReset(page, NAME);
  await page.goto(await fixture.mailbox.find(`${NAME}@example.org`, /http\S+\/account\/reset#\S+/));
  await field(page, "New password").fill("short");
  await button(page, "Continue").click();
  await rejects("ui/login/factors-form.tsx", { Code: "12" }, WRONG_LOGIN);
  await field(page, "I did not set this up").check();
  await button(page, "Set password").waitFor();
  await rejects("features/account/entry/reset-card.tsx", { "New password": "short" }, TOO_SHORT);
}
