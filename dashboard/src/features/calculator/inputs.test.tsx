import { expect, test } from "vitest";
import { exampleRate, positive } from "./inputs";

test("the example is a round tenth of the pool", () => {
  expect(exampleRate(88)).toEqual({ rate: "9", unit: "H/s" });
  expect(exampleRate(1_234_567)).toEqual({ rate: "100", unit: "kH/s" });
  expect(exampleRate(3)).toEqual({ rate: "1", unit: "H/s" });
  expect(exampleRate(0)).toEqual({ rate: "1", unit: "H/s" });
});

test("inputs must be positive and unambiguous", () => {
  expect(positive(" 1,5 ")).toBe(1.5);
  expect(positive("1,500,000")).toBe(1_500_000);
  for (const wrong of ["", "0", "-1", "ten", "1,500", "Infinity"]) {
    expect(positive(wrong), wrong).toBeNull();
  }
});
