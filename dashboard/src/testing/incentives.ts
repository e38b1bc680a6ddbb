// Responses of a pool with tiers, referrals and a bonus.

import type { AnnouncedBonus, DayCredit, OwnReferral, PastBonus } from "@/api/incentives";

export const CODE = "abcd2345";
export const FEE = { scheme: "pplns", fee_bps: 100, effective_fee: "0.008750" };

const PERIOD = {
  rules: {
    period: "week",
    mark_bps: 100,
    days_min: 5,
    fee_part_bps: 0,
    pot_min_atomic: "100000000",
  },
  first_day: 19_996,
  last_day: 20_002,
  pot_atomic: "500000000",
  pool_work: "90071992547409930",
  mark_work: "900719925474099",
} as const;
export const ANNOUNCED: AnnouncedBonus = { ...PERIOD, ends_at_ms: 20_003 * 86_400_000 };
export const PAST: PastBonus = {
  ...PERIOD,
  shared_work: "9007199254740993",
  addresses: 2,
  paid_atomic: "499999999",
};

export const CREDIT: DayCredit = {
  day: 20_002,
  fee_atomic: "1001",
  set_aside_atomic: "500",
  is_counted_with_others: false,
  hashrate: 1_500,
  loyal_days: 12,
  rebate_bps: 1_250,
  rebate_atomic: "125",
  commission_atomic: "0",
};

export const UNBOUND: OwnReferral = { binding: null, can_bind_until_ms: Date.now() + 86_400_000 };
export const BOUND: OwnReferral = {
  binding: {
    first_day: 1,
    last_day: 365,
    ends_at_ms: Number.MAX_SAFE_INTEGER,
    commission_atomic: "87",
  },
  can_bind_until_ms: null,
};

export const pageOf = (...items: unknown[]) => ({ items, next_before: null });

const poolWith = (has_incentives: boolean) => () => ({
  node: { now_ms: Date.now() },
  settings: { has_incentives, schemes: [] },
});

export const OFF = { "/api/v1/pool": poolWith(false) };
export const ON = {
  "/api/v1/pool": poolWith(true),
  [`/api/v1/referral-codes/${CODE}`]: { is_valid: true, applies_at_login: true },
  "/api/v1/incentives": {
    tiers: [{ hashrate_min: 1_000, days_min: 0, rebate_bps: 1_250, fees: [FEE] }],
    referral: { commission_bps: 1_000, bind_within_days: 30, lasts_days: 365 },
    bonus: ANNOUNCED,
  },
};
