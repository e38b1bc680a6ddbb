import { expect, test } from "vitest";
import { edited, FIELDS, type PoolSettings } from "./setting-fields";
import { scaled, unscaled } from "./units";

test.each([
  ["pplns_fee_bps", " 1,15 %", 115],
  ["pplns_window_milli", "2.5", 2_500],
  ["reserve_ruin_per_million", "0.1", 1_000],
  ["payout_interval_ms", "3 600", 3_600_000],
  ["payout_threshold_atomic", "184,467,440.00000001 xel", "18446744000000001"],
  ["payout_approval_above_atomic", " ", null],
  ["payout_approval_above_atomic", "0", "0"],
  ["payout_two_approvals", "false", false],
] as const)("%s typed as %j is %j", (key, text, value) => {
  expect(FIELDS[key].value(text)).toBe(value);
});

test("what is shown is read back as the same number", () => {
  for (const digits of [0, 2, 3, 4, 8]) {
    for (const value of [0n, 1n, 1_234n, 12_340n, 123_400_000n, 2n ** 64n - 1n]) {
      expect(scaled(unscaled(value, digits), digits)).toBe(value);
    }
  }
});

test("what would be rounded or guessed is refused, and unknown settings are sent back", () => {
  const before = { solo_fee_bps: 50, moon_fee_bps: 7 } as unknown as PoolSettings;
  const typed = {
    solo_fee_bps: "0.0051",
    pps_fee_bps: "-1",
    payout_threshold_atomic: "1,000",
    payout_interval_ms: "9".repeat(16),
    payout_daily_limit_atomic: "",
  };
  const { after, errors } = edited(before, typed);
  expect(Object.keys(errors).sort()).toEqual(Object.keys(typed).sort());
  expect(after).toEqual(before);
});
