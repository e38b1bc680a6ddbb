import { expect, test } from "vitest";
import { edited, type Field, shown } from "./setting-fields";
import { scaled, unscaled } from "./units";

const number = (of: number) => ({ kind: "number", of }) as const;
const typed = (input: Field["input"], text: string) =>
  edited([{ key: "it", label: "It", input }], { it: 50, unknown: 7 }, { it: text });

test.each<[Field["input"], string, unknown]>([
  [number(2), " 1,15 %", 115],
  [number(3), "2.5", 2_500],
  [number(4), "0.1", 1_000],
  [number(3), "3 600", 3_600_000],
  [{ kind: "amount" }, "184,467,440.00000001 xel", "18446744000000001"],
  [{ kind: "amount_or_none" }, " ", null],
  [{ kind: "amount_or_none" }, "0", "0"],
  [{ kind: "switch", of: [] }, "false", false],
])("%j typed as %j is %j, and unknown settings are sent back", (input, text, it) => {
  expect(typed(input, text)).toEqual({ after: { it, unknown: 7 }, errors: {} });
});

test("a displayed value parses back to the same number", () => {
  for (const digits of [0, 2, 3, 4, 8]) {
    for (const value of [0n, 1n, 1_234n, 12_340n, 123_400_000n, 2n ** 64n - 1n]) {
      expect(scaled(unscaled(value, digits), digits)).toBe(value);
    }
  }
});

test.each<[Field["input"], string]>([
  [number(2), "0.0051"],
  [number(2), "-1"],
  [number(3), "9".repeat(16)],
  [{ kind: "amount" }, "1,000"],
  [{ kind: "amount" }, ""],
])("%j typed as %j is inexact or ambiguous, and is rejected", (input, text) => {
  expect(typed(input, text)).toMatchObject({
    after: { it: 50 },
    errors: { it: expect.any(String) },
  });
});

test.each([
  ["payout_interval_ms", 604_800_000, "604800 (7\u00a0d)"],
  ["payout_interval_ms", 30_000, "30"],
  ["pplns_window_milli", 120_000, "120"],
])("%s of %d is shown as %j", (key, value, text) => {
  expect(shown({ key, label: "It", input: number(3) }, { [key]: value })).toBe(text);
});

test.each<[string, string, number | string]>([
  ["USD", "500", 50_000],
  ["USD", " 0,25 ", 25],
  ["USD", "$1,234.50", 123_450],
  ["USD", "1 234,5 usd", 123_450],
  ["USD", "19.99", 1_999],
  ["JPY", "¥1,500", 1_500],
  ["JPY", "500.00", 500],
  ["JPY", "0,5", "Enter a whole number."],
  ["USD", "0.255", "Enter at most 2 decimal places."],
  ["USD", "1,000", "This number is ambiguous. Enter 1000 or 1.0."],
  ["USD", "1,234", "This number is ambiguous. Enter 1234."],
  ["EUR", "$5", "Enter a number of 0 or more, such as 12.5."],
  ["USD", " ", "Enter a number of 0 or more, such as 12.5."],
])("%s typed as %j gives %j", (currency, text, result) => {
  const field: Field = { key: "it", label: "", input: { kind: "money" }, wholeCurrencies: ["JPY"] };
  const { after, errors } = edited([field], { gateway: { currency } }, { it: text });
  expect(errors.it ?? after.it).toBe(result);
});
