import { expect, test } from "vitest";
import { feeOfPayee, feePart } from "./fee";

test("the estimate uses the newest payout with a known fee", () => {
  const payouts = [
    { fee_atomic: null, payees: 9 },
    { fee_atomic: "3000", payees: 3 },
    { fee_atomic: "10", payees: 1 },
  ];
  expect(feeOfPayee(payouts)).toBe(1000);
  expect(feeOfPayee([])).toBeNull();
  expect(feeOfPayee([{ fee_atomic: "3000", payees: 0 }])).toBeNull();
});

test("the fee fraction never exceeds the payout, and is absent without data", () => {
  expect(feePart(1000, 100_000n)).toBe(0.01);
  expect(feePart(1000, 10n)).toBe(1);
  expect(feePart(1000, 0n)).toBeNull();
  expect(feePart(null, 10n)).toBeNull();
});
