import { expect, test } from "vitest";
import { draftOf, isOn, rulesOf } from "./incentive-fields";
import { hashrateOf } from "./units";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const OFF = { tiers: [], address_rebates_bps: {}, referral_bps: 0, bonus: null };
const ON = {
  tiers: [{ hashrate_min: "9007199254740993", days_min: 3, rebate_bps: 1_234 }],
  address_rebates_bps: { [ALICE]: 1 },
  referral_bps: 50,
  bonus: { period: "month", mark_bps: 1, days_min: 2, fee_part_bps: 3, pot_min_atomic: "4" },
};

test.each([OFF, ON])("unedited rules round-trip unchanged", (incentives) => {
  const { rules, isWrong } = rulesOf(draftOf({ incentives }));
  expect([rules, isWrong, isOn({ incentives })]).toEqual([incentives, false, incentives === ON]);
});

test("an address that is there twice or mistyped is marked in its row", () => {
  const addresses = [ALICE, ` ${ALICE}`, `${ALICE}q`].map((address) => ({
    address,
    rebate_bps: "5",
  }));
  const { errors, isWrong } = rulesOf({ ...draftOf({ incentives: OFF }), addresses });
  expect([isWrong, ...errors.addresses.map((row) => "address" in row)]).toEqual([
    true,
    false,
    true,
    true,
  ]);
});

test.each([
  ["250", "250000"],
  ["1,5 MH/s ", "1500000"],
  ["2g", "2000000000"],
  ["800 h/s", "800"],
])("the hashrate %j is %s hashes a second", (typed, hashrate) => {
  expect(hashrateOf(typed)).toBe(hashrate);
});
