// Tiers, a referral and a bonus in the last hour of a Sunday, and the pages after midnight. The new
// miner uses the pool's address, the only one with a wallet in the simulated network.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { before, test } from "node:test";
import { measures, settled } from "./browser.mjs";
import { inspectPage } from "./inspect.mjs";
import { SHIFT_MAX } from "./pages.mjs";
import { json, startMiner, until } from "./pool.mjs";
import { button, field, link, register, sendPassword, visit } from "./user.mjs";
import { offerWallet, signWith } from "./wallet.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** With PPS each share costs a fee, so no block has to mature. */
const SETTINGS = `
schemes = ["pplns", "pps"]
default_scheme = "pps"
[settings.incentives]
referral_bps = 1000
tiers = [
  { days_min = 1, rebate_bps = 2500 },
  { days_min = 30, rebate_bps = 3000 },
  { hashrate_min = 1_000_000, rebate_bps = 4000 },
]
bonus = { period = "week", mark_bps = 100, days_min = 1, fee_part_bps = 1000 }
`;

export function incentiveTests(fixture) {
  const scenario = (name, steps, options) => test(name, () => visit(fixture, steps, options));
  before(() => announce(fixture));
  scenario("the home page announces the bonus, and the rules show each tier's fee", read, {
    view: "phone",
  });
  scenario("a referrer's link leads a new miner to bind the code", refer);
  test("the daily run credits rebates, commissions and the bonus after midnight", () =>
    passMidnight(fixture));
  scenario("a miner's rebate and bonus can be computed from what the pages show", recompute);
  scenario("referrer and miner see the same commission, but not each other", compare);
}

const api = (fixture, path) => json(`${fixture.pool.api(1)}/api/v1${path}`);
const region = (page, name) => page.getByRole("region", { name, exact: true });
const cell = (within, label) => within.locator(`td[data-label="${label}"]`).first().textContent();

/** Parses the amount at the start of a text into atomic units. */
function atomic(text) {
  const [, whole, fraction] = /^(\d+)\.(\d+)/.exec(text);
  return BigInt(whole + fraction.padEnd(8, "0"));
}

async function announce({ pool }) {
  // Next week's Sunday, so that the clock always moves forward; day 0 was a Thursday.
  const today = Math.floor(Date.now() / DAY_MS);
  const sunday = today - ((today + 3) % 7) + 13;
  await pool.advanceClock(sunday * DAY_MS - HOUR_MS - Date.now());
  const file = `${pool.config(1)}.incentives`;
  writeFileSync(file, readFileSync(pool.config(1), "utf8") + SETTINGS);
  const operate = (verb, ...rest) => pool.run(["pool", verb, file, "--reason=test", ...rest]);
  await pool.fundWallet(505e8);
  await operate("move", "--from=deposits", "--to=reserve", "--amount=500 XEL", "--force");
  await operate("apply", "--yes");
  await operate("move", "--from=deposits", "--to=bonus", "--amount=5 XEL", "--force");
  // The bonus needs a whole day after its announcement.
  await pool.advanceClock(DAY_MS);
}

async function read(page, fixture) {
  await page.goto(fixture.balancer.url);
  await page.getByRole("link", { name: /^Weekly bonus: 5\.\d\d XEL, paid in \d+\smin$/ }).waitFor();
  await settled(page);
  const { shift, moved } = await measures(page);
  assert.ok(shift <= SHIFT_MAX, moved.join("\n"));
  await inspectPage(page, "incentives_home");
  await page.goto(`${fixture.balancer.url}/rules`);
  await region(page, "Rebates and rewards").waitFor();
  const fees = await page.locator('td[data-label="PPS fee"]').allTextContents();
  assert.deepEqual(fees, ["1.5%", "1.4%", "1.2%"]);
  await inspectPage(page, "incentives_rules");
}

function hasPaidFee(fixture, address) {
  const fees = async () => (await api(fixture, `/miners/${address}/incentives`))?.open_fees_atomic;
  return until(`a fee of ${address}`, async () => Number(await fees()) > 1_000);
}

async function refer(page, fixture) {
  const { address } = fixture.pool.wallet();
  const stopMiner = startMiner(fixture.pool.stratum(2), address, "newcomer");
  await Promise.all([address, ALICE].map((one) => hasPaidFee(fixture, one))).finally(stopMiner);
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await register(page, fixture, "referring", ALICE);
  await link(page.locator("main"), "Payouts").click();
  await page.getByText("Fees and referrals", { exact: true }).click();
  await button(page, "Create referral code").click();
  // The confirmation lasts two seconds, so the page records that it has appeared.
  await page.evaluate(() =>
    new MutationObserver(() => {
      window.raftpoolCopied ||= document.body.textContent.includes("Copied");
    }).observe(document.body, { childList: true, characterData: true, subtree: true }),
  );
  await page.getByTitle("Your link").click();
  await page.waitForFunction(() => window.raftpoolCopied);
  const url = await page.evaluate(() => navigator.clipboard.readText());
  await visit(fixture, (guest) => arrive(guest, fixture, url));
}

async function arrive(page, fixture, url) {
  const wallet = fixture.pool.wallet();
  const code = new URL(url).searchParams.get("ref");
  await offerWallet(page, signWith(wallet));
  await page.goto(url);
  await page.getByText(`You were referred with the code ${code}`).waitFor();
  await region(page, "Command").getByText(`ref=${code}`).waitFor();
  await inspectPage(page, "incentives_start");

  await register(page, fixture, "referred", wallet.address);
  await page.getByRole("button", { name: "Prove ownership" }).click();
  await sign(page);
  await link(page, "Apply it to your address").click();
  assert.equal(await field(page, "Referral code or link").inputValue(), code);
  await field(page, "Referral code or link").fill("nobodyscode");
  await button(page, "Apply code").click();
  await page.getByRole("alert").getByText(/code/).waitFor();

  await page.context().clearCookies();
  await page.goto(`${fixture.balancer.url}/miner/${wallet.address}`);
  await page.getByRole("tab", { name: "Settings" }).click();
  await page.getByText("You were referred").waitFor();
  await sign(page);
  assert.equal(await field(page, "Referral code or link").inputValue(), code);
  await inspectPage(page, "incentives_bind");
  await field(page, "Referral code or link").fill(` ${url} `);
  await button(page, "Apply code").click();
  await page.getByText(/^Referral active until/).waitFor();
  assert.equal(await page.getByText("You were referred").count(), 0);
}

async function sign(page) {
  await button(page, "Get message to sign").click();
  await button(page, "Sign with wallet").click();
}

async function passMidnight(fixture) {
  await fixture.pool.advanceClock(2 * HOUR_MS);
  await until("the bonus", async () =>
    Number((await api(fixture, "/bonuses"))?.items[0]?.paid_atomic),
  );
}

async function recompute(page, fixture) {
  await page.goto(`${fixture.balancer.url}/miner/${ALICE}`);
  await link(region(page, "Earned in 24 h"), "1.5%").click();
  await page.getByText(/of 30 days: 2\d days to go/).waitFor();
  const product = await cell(page, "Fees × rebate rate");
  assert.match(product, / × 25%$/);
  const rebate = atomic(await cell(page, "Rebate"));
  assert.ok(rebate > 0n);
  assert.equal(rebate, atomic(product) / 4n);
  const [pot, work, all] = (await cell(page, "Bonus pool × work / total"))
    .replaceAll(",", "")
    .split(/ . /);
  const part = atomic(await cell(page, "Amount"));
  assert.ok(part > 0n);
  assert.equal(part, (atomic(pot) * BigInt(work)) / BigInt(all));

  await page.getByRole("tabpanel").getByText("Statement", { exact: true }).click();
  const line = (name) => page.getByRole("row", { name }).first();
  assert.equal(atomic((await cell(line(/^Rebate/), "Amount")).slice(1)), rebate);
  assert.equal(atomic((await cell(line(/^Bonus/), "Amount")).slice(1)), part);
  await inspectPage(page, "incentives_statement");
  await page.getByRole("tabpanel").getByText("Fees", { exact: true }).click();
  await region(page, "Bonuses").waitFor();
  await inspectPage(page, "incentives_miner");

  await region(page, "Bonuses").getByRole("link").first().click();
  const own = region(page, "Calculation")
    .getByRole("row")
    .filter({ has: page.getByTitle(ALICE) });
  assert.equal(atomic(await cell(own, "Amount")), part);
  await inspectPage(page, "incentives_proof");
  await link(page, "Current and past bonuses").click();
  assert.equal(atomic(await cell(page, "Bonus pool")), atomic(pot));
  await inspectPage(page, "incentives_bonus");
}

async function compare(page, fixture) {
  const open = async (name) => {
    await page.context().clearCookies();
    await page.goto(`${fixture.balancer.url}/account/payouts?view=fees`);
    await sendPassword(page, name);
    await region(page, "Refer other miners").waitFor();
    await inspectPage(page, `incentives_${name}`);
    return page.content();
  };
  assert.ok(!(await open("referring")).includes(fixture.pool.wallet().address));
  await page.getByText("Referrals1").waitFor();
  const commission = atomic(await cell(page, "Commission"));
  assert.ok(commission > 0n);

  assert.ok(!(await open("referred")).includes(ALICE));
  const paid = atomic(await cell(page, "Fees × rebate rate"));
  const rebate = atomic(await cell(region(page, "Daily credits"), "Rebate"));
  assert.equal(commission, (paid - rebate) / 10n);
  const bound = await page.getByText(/Referral active until/).textContent();
  assert.equal(atomic(bound.split("Your referrer has earned ")[1]), commission);
}
