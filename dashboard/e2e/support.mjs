// A support desk's week, on three nodes with both coins. The staff know only what a ticket and the
// screen say. The days build on each other.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { before, test } from "node:test";
import { inspectPage, isUncovered } from "./inspect.mjs";
import { change, confirm, enter, open, region, row, search, send, tab, unfold } from "./panel.mjs";
import {
  bannedTicket,
  hire,
  lostPhoneTicket,
  moneroTicket,
  payoutTicket,
} from "./support-tickets.mjs";
import { button, dialog, field, link, visit } from "./user.mjs";

const INTERNAL_NAME = /\b[A-Za-z]+_[a-z_]+\b/;
const MINERS = "Miners · XELIS";

export function supportTests(fixture) {
  const week = {};
  before(async () => {
    await fixture.startPool(["--coins=xelis,monero"]);
    for (const [name, role] of Object.entries({ sam: "support", cleo: "cashier", vic: "viewer" })) {
      week[role] = await hire(fixture, name, role);
    }
    week.payout = await payoutTicket(fixture);
  });
  const day = (name, steps, options) =>
    test(name, () =>
      visit(fixture, { [steps.name]: (page) => steps(page, fixture, week) }[steps.name], options),
    );
  day("Monday: a Monero miner gives a shortened address", shortenedAddress);
  day("Tuesday: a newcomer cannot connect, and gives a worker's name", cannotConnect);
  day("Wednesday: a miner asks about a transaction", whereIsMyPayout, { view: "phone" });
  day("Thursday: a user has lost their phone, and writes by email", lostPhone);
  day("Friday: two people edit one miner, and the owner asks who did what", twoEditors);
  day("Saturday: the accountant closes the month", closeMonth);
  day("Sunday: the owner looks at the overview on a phone", glance, { view: "phone" });
}

/** Also checks what the page must never show. */
async function inspect(page, name) {
  await inspectPage(page, `support-${name}`);
  assert.doesNotMatch(await page.getByRole("main").innerText(), INTERNAL_NAME);
}

async function shortenedAddress(page, fixture, week) {
  const ticket = await moneroTicket(fixture);
  await enter(page, fixture, 1, week.support);
  await search(page, "no such thing");
  await page.getByText("Nothing found").waitFor();
  await search(
    page,
    ticket.address.replace(/.$/, (last) => (last === "a" ? "b" : "a")),
  );
  await page.getByText("This address is mistyped").waitFor();
  await inspect(page, "mistyped");
  await search(page, ticket.text);
  await region(page, "Miners · Monero").getByRole("link").click();
  await page.getByText(ticket.address, { exact: true }).waitFor();
  await region(page, "Unpaid").getByText("XMR").first().waitFor();
  await region(page, "Workers")
    .getByText(/^\d+ workers?, .* in total$/)
    .waitFor();
  await inspect(page, "monero-miner");
}

async function cannotConnect(page, fixture, week) {
  const ticket = await bannedTicket(fixture);
  try {
    await enter(page, fixture, 1, week.support);
    await search(page, ticket.ip);
    await row(region(page, "Bans · XELIS"), "botnet").waitFor();
    await inspect(page, "search-ip");
    await search(page, ticket.worker);
    await row(region(page, MINERS), "Rejected worker").getByRole("link").click();
    await page.getByText("A ban applies to this miner").waitFor();
    await row(region(page, "Rejections"), ticket.ip).getByText("Node 2").waitFor();
    await inspect(page, "banned-miner");

    await button(page, "Ban the address").click();
    await send(page, { "Duration (hours)": "99999" });
    const error = await dialog(page).getByRole("alert").innerText();
    assert.match(error, /^Duration: a ban must/i);
    await page.keyboard.press("Escape");

    await change(page, "Lift ban", { Reason: "ticket 2" }, row(region(page, "Bans"), "botnet"));
    ticket.restartRig();
    await row(region(page, "Workers"), ticket.ip).waitFor();
    await field(page, "Filter by name").fill("barn");
    await page.getByText("No worker has that in its name").waitFor();
  } finally {
    ticket.stop();
  }
}

async function whereIsMyPayout(page, fixture, { support, payout }) {
  await enter(page, fixture, 2, support);
  await search(page, payout.link);
  await row(region(page, MINERS), /Payout \d+ of [\d.]+ XEL, confirmed/)
    .first()
    .waitFor();
  await inspect(page, "search-transaction");
  await region(page, MINERS).getByTitle(payout.address).click();
  await page.getByRole("tabpanel").getByTitle(payout.tx_hash).first().waitFor();
  await inspect(page, "miner");
  await tab(page, "Statement");
  await page.getByRole("tabpanel").getByText("Paid", { exact: true }).first().waitFor();
}

async function lostPhone(page, fixture, week) {
  const ticket = await lostPhoneTicket(fixture, week.payout.address);
  week.email = ticket.email;
  await visit(fixture, async function viewer(other) {
    await enter(other, fixture, 1, week.viewer);
    await search(other, ticket.from);
    await other.getByText("needs the Support role").waitFor();
    assert.equal(await region(other, "Accounts").count(), 0);
  });
  await enter(page, fixture, 3, week.support);
  await search(page, ticket.from);
  await region(page, "Accounts").getByRole("link").click();
  await button(page, "Reset 2FA").click();
  await dialog(page).getByText("API tokens and read-only links are revoked").waitFor();
  await dialog(page).getByText("no personal data").waitFor();
  await inspect(page, "reset-factors");
  await confirm(page, { Reason: "ticket 4" });
  await fixture.mailbox.find(ticket.email, /revoked all API tokens and read-only links/);
  await search(page, "2fa reset");
  await row(region(page, "Audit log · XELIS"), "ticket 4").getByText("quiet-farm").waitFor();
}

async function twoEditors(page, fixture, week) {
  const openMiner = async (within) => {
    await search(within, `${fixture.balancer.url}/miner/${week.payout.address}?tab=payouts`);
    await region(within, MINERS).getByRole("link").click();
  };
  await enter(page, fixture, 1, week.cashier);
  await openMiner(page);
  await button(page, "Edit payout settings").click();
  await visit(fixture, async function owner(other) {
    await enter(other, fixture, 2);
    await openMiner(other);
    await change(other, "Edit payout settings", { "Minimum payout (XEL)": "5" });
    await button(other, "Adjust balance").click();
    await send(other, { "Amount (XEL)": "1000000" });
    assert.match(await dialog(other).getByRole("alert").innerText(), /PPLNS fee balance holds/);
    await confirm(other, { "Amount (XEL)": "0.00000002", Reason: "goodwill" });

    await field(dialog(page), "Scheme").selectOption("Solo");
    await confirm(page, { Reason: "=ticket 5" });
    await fixture.mailbox.find(week.email, /An operator set the reward scheme of .* to SOLO/);

    await search(other, "Scheme: from pool default to Solo");
    const entry = row(region(other, "Audit log · XELIS"), "ticket 5");
    await entry.getByText(week.cashier.name, { exact: true }).waitFor();
    assert.doesNotMatch(await entry.innerText(), /Minimum payout/);
    await open(other, "Audit log");
    await row(other, "goodwill").waitFor();
    await inspect(other, "audit");
  });
  await region(page, "Payout settings").getByText("5.00000000 XEL").waitFor();
  await page.reload();
  await row(region(page, "Adjustments and other changes"), "0.00000002 XEL from").waitFor();
  const history = await fixture.pool.run(["pool", "history", fixture.pool.config(3)]);
  assert.match(history, /Scheme: from pool default to Solo\) by cleo/);
}

async function closeMonth(page, fixture, week) {
  const exported = async () => {
    const download = page.waitForEvent("download");
    await button(page, "Export CSV").click();
    return readFileSync(await (await download).path(), "utf8");
  };
  await enter(page, fixture, 3, week.viewer);
  await open(page, "Payouts");
  const month = await field(page, "Month (UTC)").inputValue();
  assert.match(await exported(), new RegExp(`,${week.payout.tx_hash},${week.payout.address},XEL,`));
  await inspect(page, "payouts");
  await open(page, "Audit log");
  await row(page, "goodwill").waitFor();
  assert.match(await exported(), /,cleo,Payout settings changed,.*,'=ticket 5,/);
  await open(page, "Finance");
  await field(page, "Period").selectOption(month);
  await page.getByText("in this period").waitFor();
  const days = (await exported()).trim().split("\r\n").slice(1);
  assert.ok(days[0].startsWith(`${month}-01,`) && days.every((line) => line.startsWith(month)));
  await inspect(page, "income");
}

async function glance(page, fixture) {
  await enter(page, fixture, 1);
  await page.getByText("Setup advice").waitFor();
  const contact = page.getByText("Miners cannot contact you");
  assert.ok(!(await contact.isVisible()));
  await region(page, "Last block").locator("time").waitFor();
  await inspect(page, "overview");
  // Findings of a starved machine may take room, so only the advice is known to take none.
  if (await page.getByText("Nothing is urgent").isVisible()) {
    for (const name of ["Last block", "Luck", "Next payout"]) {
      assert.ok(await region(page, name).locator("dl").evaluate(isUncovered), name);
    }
  }
  await region(page, "Next payout · XMR").waitFor();
  await unfold(page, "Setup advice");
  await link(page, "Add link").waitFor();
}
