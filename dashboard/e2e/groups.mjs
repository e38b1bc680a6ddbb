// A user who follows an address groups its workers and receives notifications by email.
import assert from "node:assert/strict";
import { json, until } from "./pool.mjs";
import { button, dialog, field, link, logOut, onOtherDevice, sendPassword } from "./user.mjs";

const MAILBOX = "farm@example.org";

const region = (page, name) => page.getByRole("region", { name, exact: true });
const row = (page, panel, hasText) => region(page, panel).getByRole("row").filter({ hasText });
const choice = (within, name) => within.getByRole("combobox", { name, exact: true });

/** `page` is logged in as "farm", which follows `address` with the workers garage and cellar. */
export async function groupSteps({ page, fixture, address, inspectPage }) {
  const workers = () => json(`${fixture.pool.api(1)}/api/v1/miners/${address}/workers`);
  await until("both workers", async () => (await workers())?.items.length >= 2);
  await groupWorkers(page, inspectPage);
  assert.ok(!JSON.stringify(await workers()).includes("boiler"), "a private name is public");
  await addMailbox(page, fixture);
  await chooseNotifications(page);
  await receiveLoginEmail(page, fixture);
  await inspectPage(page, "account_notices");
  await unsubscribe(page, fixture);
}

async function submit(page, name) {
  await button(dialog(page), name).click();
  await dialog(page).waitFor({ state: "hidden" });
}

async function groupWorkers(page, inspectPage) {
  await link(page, "Workers").click();
  await button(page, "New group").click();
  await field(page, "Name").fill("Home");
  await field(page, "Name prefix").fill("GAR*, shed-");
  await submit(page, "Create group");
  await row(page, "Workers", "garage").getByText("Home").waitFor();

  await button(page, "Rename cellar").click();
  await field(page, "Private name").fill("By the <b>boiler</b>");
  await submit(page, "Save");
  await field(page, "Select cellar").check();
  await choice(page, "Move to").selectOption({ label: "Home" });
  await inspectPage(page, "account_groups");
  await button(page, "Move").click();
  await row(page, "Workers", "By the <b>boiler</b>").getByText("Home").waitFor();

  await page.getByRole("link", { name: /^Home 2 of 2/ }).click();
  await region(page, "Earnings").getByText("Total").waitFor();
  await inspectPage(page, "account_group");
}

async function addMailbox(page, fixture) {
  await link(page, "Alerts").click();
  await button(page, "Add channel").click();
  await choice(page, "Channel type").selectOption("mail");
  await field(page, "Email address").fill(` ${MAILBOX} `);
  await submit(page, "Send code");
  await field(page, "Verification code").fill(
    await fixture.mailbox.find(MAILBOX, /\d{4}-\d{4}(?= is)/),
  );
  await button(page, "Verify").click();
  await button(page, "Send test").click();
  await fixture.mailbox.find(MAILBOX, /This is a test/);
  await region(page, "Channels").getByText("Sent", { exact: true }).waitFor();
}

async function chooseNotifications(page) {
  await field(page, "Low hashrate").click();
  await choice(page, "Low hashrate threshold").waitFor();
  await button(page, "Add exception").click();
  await dialog(page).getByText("Group", { exact: true }).click();
  await submit(page, "Save");
  await choice(page, "Time zone").selectOption("Europe/Berlin");
  await field(page, "Quiet hours").click();
  await button(region(page, "Schedule"), "Save").click();
  await region(page, "Schedule").getByText("Saved").waitFor();
}

async function receiveLoginEmail(page, fixture) {
  await logOut(page);
  await sendPassword(page, "farm");
  await link(page, "Alerts").click();
  const url = await fixture.mailbox.find(MAILBOX, /http\S+\/account\/settings/);
  await page.goto(new URL("/account/notifications", page.url()).href);
  await row(page, "History", "New login").getByText("Sent").waitFor();
  await region(page, "Exceptions").getByText("Group Home").waitFor();
  assert.equal(await choice(page, "Time zone").inputValue(), "Europe/Berlin");
  assert.equal(await field(page, "From").inputValue(), "22:00");
  assert.ok(await field(page, "Low hashrate").isChecked());
  await onOtherDevice(fixture, url, async (phone) => {
    await sendPassword(phone, MAILBOX);
    await button(phone, "Secure account").waitFor();
  });
}

async function unsubscribe(page, fixture) {
  const path = await fixture.mailbox.find(
    MAILBOX,
    /\/api\/v1\/account\/unsubscribe\/[\w-]+/,
    "head",
  );
  await onOtherDevice(fixture, new URL(path, page.url()).href, async (phone) => {
    await button(phone, "Unsubscribe").click();
    await phone.getByRole("heading", { name: "You are unsubscribed" }).waitFor();
  });
  await page.reload();
  await button(page, "Turn on").waitFor();
}
