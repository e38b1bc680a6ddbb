import { expect, test } from "vitest";
import { formatAmount, formatShortAmount, parseAmount, parseAtomic, plainAmount } from "./amount";

const shown = (atomic: string) => formatAmount(atomic, { locale: "en" });
const short = (atomic: string) => formatShortAmount(atomic, { locale: "en" });

test("amounts keep every atomic unit beyond what a float can hold", () => {
  expect(shown("1840000000000001")).toBe("18,400,000.00000001");
  expect(shown("9007199254740993")).toBe("90,071,992.54740993");
});

test("a short amount has four significant digits and at least two decimals", () => {
  expect(short("123456789012")).toBe("1,234.56");
  expect(short("36601540000")).toBe("366.01");
  expect(short("22734070")).toBe("0.2273");
  expect(short("43219")).toBe("0.0004321");
  expect(short("10000000")).toBe("0.10");
});

test("a short amount is cut towards zero", () => {
  expect(short("199999999")).toBe("1.999");
  expect(short("-199999999")).toBe("−1.999");
});

test("a non-zero amount is never shown as zero", () => {
  expect(short("1")).toBe("0.00000001");
  expect(short("0")).toBe("0.00");
});

test("the decimal separator is that of the reader", () => {
  expect(formatShortAmount("123456789012", { locale: "de" })).toBe("1.234,56");
});

test("an invalid amount is not shown as zero", () => {
  expect(formatAmount(null)).toBe("–");
  expect(parseAtomic("1e5")).toBeNull();
  expect(parseAtomic("")).toBeNull();
});

test("typed amounts are parsed, and ambiguous ones return both readings", () => {
  expect(parseAmount("1.5")).toBe(150_000_000n);
  expect(parseAmount("0,00000001")).toBe(1n);
  expect(parseAmount(" 1 000 XEL ")).toBe(100_000_000_000n);
  expect(parseAmount("1,000")).toEqual(["1000", "1.0"]);
  for (const wrong of ["", "-1", "1.000000001", "1e3", "XEL", "."]) {
    expect(parseAmount(wrong), wrong).toBeNull();
  }
});

test("a typed amount round-trips", () => {
  for (const atomic of [0n, 1n, 100_000_000n, 123_400_000n, 123_456_750_000_000n]) {
    expect(parseAmount(plainAmount(atomic)), plainAmount(atomic)).toBe(atomic);
  }
  expect(plainAmount(123_400_000n)).toBe("1.2340");
});
