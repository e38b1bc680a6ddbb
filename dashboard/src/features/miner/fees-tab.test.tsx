import { screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { poolNow } from "@/lib/clock";
import { bonus, credits, tiers } from "@/lib/messages/incentives";
import { SPAN } from "@/lib/time";
import { ANNOUNCED, CREDIT, FEE, OFF, ON, pageOf } from "@/testing/incentives";
import { OF_OWNED, OWNED } from "@/testing/owner";
import { type MockResponses, renderPage, serve } from "@/testing/render";
import FeesTab from "./fees-tab";

const tier = (hashrate_min: number, days_min: number, rebate_bps: number) => ({
  hashrate_min,
  days_min,
  rebate_bps,
  hashrate_lacking: Math.max(0, hashrate_min - 1_500),
  days_lacking: Math.max(0, days_min - 12),
});
const standing = {
  hashrate: 1_500,
  loyal_days: 12,
  tier_rebate_bps: 1_250,
  next_tiers: [tier(0, 60, 1_500), tier(4_000, 0, 2_000), tier(9_000, 0, 3_000)],
  bonus: { work: "900", mark_work: "800", days: 4, days_min: 5, is_reached: false },
};

function show(own = {}, responses: MockResponses = {}) {
  const requests = serve({
    ...ON,
    "/api/v1/incentives": {
      ...ON["/api/v1/incentives"],
      bonus: { ...ANNOUNCED, ends_at_ms: poolNow() + 2 * SPAN.DAY },
    },
    [`${OF_OWNED}/incentives`]: { rebate_bps: 1_250, fee: FEE, standing, ...own },
    [`${OF_OWNED}/credits`]: pageOf(CREDIT),
    [`${OF_OWNED}/bonuses`]: pageOf(),
    ...responses,
  });
  renderPage(<FeesTab address={OWNED} />);
  return requests;
}

const goals = async () => (await screen.findAllByText(/^Next tier/)).map((one) => one.textContent);

test("a miner sees the effective fee and the progress to the bonus and each next tier", async () => {
  show();
  expect(await goals()).toEqual([tiers.next("15%"), tiers.next("20%")]);
  screen.getByText("0.875%");
  screen.getByText(/^12\.5% of this is returned/);
  screen.getByText("1.50 kH/s of 4.00 kH/s: 2.50 kH/s to go");
  screen.getByText("12 days of 60 days: 48 days to go");
  screen.getByText(bonus.isNotReached);
  screen.getByText("900 (800 needed)");
  screen.getByText("4 days of 5 days: 1 day to go");
});

test("a tier that is no better than the manual rebate is not shown as a goal", async () => {
  show({ rebate_bps: 2_000 });
  expect(await goals()).toEqual([tiers.next("30%")]);
  screen.getByText(tiers.byOperator);
});

test("an address that is counted with others shows a note instead of its metrics", async () => {
  const credit = { ...CREDIT, is_counted_with_others: true, hashrate: null, loyal_days: null };
  show(
    { standing: null, is_counted_with_others: true },
    { [`${OF_OWNED}/credits`]: pageOf(credit) },
  );
  await screen.findByText(tiers.withOthers);
  await screen.findByText(credits.withOthers);
});

test("only a capped rebate explains its limit", async () => {
  const of = (atomic: string) => ({ ...CREDIT, set_aside_atomic: atomic, rebate_atomic: atomic });
  show({}, { [`${OF_OWNED}/credits`]: pageOf(of("125"), of("124")) });
  expect((await screen.findByText(/^capped/)).textContent).toBe(credits.capped("0.00000124"));
});

test("without incentives, earlier credits stay and nothing else is requested", async () => {
  const requests = show({}, OFF);
  await screen.findByText("0.00001001 × 12.5%");
  expect(requests.filter(({ path }) => path.endsWith("/incentives"))).toEqual([]);
});
