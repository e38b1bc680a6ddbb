import { expect, test } from "vitest";
import { formatAmount, parseAmount, parseAtomic, plainAmount } from "./amount";

const shown = (atomic: string, digits?: number) =>
  formatAmount(atomic, digits === undefined ? { locale: "en" } : { digits, locale: "en" });

test("amounts keep every atomic unit beyond what a float can hold", () => {
  expect(shown("1840000000000001")).toBe("18,400,000.00000001");
  expect(shown("9007199254740993")).toBe("90,071,992.54740993");
});

test("amounts are cut and not rounded up", () => {
  expect(shown("199999999", 4)).toBe("1.9999");
});

test("something never looks like nothing", () => {
  expect(shown("1", 4)).toBe("0.00000001");
  expect(shown("0", 4)).toBe("0.0000");
  expect(shown("0")).toBe("0.00");
});

test("the decimal separator is that of the reader", () => {
  expect(formatAmount("123456789012", { locale: "de", digits: 4 })).toBe("1.234,5678");
});

test("what is no number is not shown as zero", () => {
  expect(formatAmount(null)).toBe("–");
  expect(parseAtomic("1e5")).toBeNull();
  expect(parseAtomic("")).toBeNull();
});

test("typed amounts are read as people write them, or both readings are named", () => {
  expect(parseAmount("1.5")).toBe(150_000_000n);
  expect(parseAmount("0,00000001")).toBe(1n);
  expect(parseAmount(" 1 000 XEL ")).toBe(100_000_000_000n);
  expect(parseAmount("1,000")).toEqual(["1000", "1.0"]);
  for (const wrong of ["", "-1", "1.000000001", "1e3", "XEL", "."]) {
    expect(parseAmount(wrong), wrong).toBeNull();
  }
});

test("a typed amount survives the way back", () => {
  for (const atomic of [0n, 1n, 100_000_000n, 123_400_000n, 123_456_750_000_000n]) {
    expect(parseAmount(plainAmount(atomic)), plainAmount(atomic)).toBe(atomic);
  }
  expect(plainAmount(123_400_000n)).toBe("1.2340");
});
