import { expect, test } from "vitest";
import examples from "../../../node/services/api/testdata/typed-numbers.json";
import { trimmed, typedNumber, typedWhole, withoutBlanks } from "./typed";

test("numbers are parsed as the node parses them", () => {
  for (const [typed, expected] of Object.entries(examples)) {
    expect(typedNumber(typed), JSON.stringify(typed)).toEqual(expected);
  }
  expect(Object.keys(examples).length).toBeGreaterThan(30);
  expect(typedNumber("9".repeat(39))).toBeNull();
});

test("invisible characters are ignored", () => {
  for (const typed of ["a b", " a b\r\n", "\ufeffa b", "\u200ba b\u00a0", "\ta b\u2069"]) {
    expect(trimmed(typed), JSON.stringify(typed)).toBe("a b");
  }
  expect(withoutBlanks("\u200bxel:ab \n c\u00add ")).toBe("xel:abcd");
});

test("in an integer, three digits after a point are a group", () => {
  expect(["50,000", "50.000", "50 000", "50000"].map(typedWhole)).toEqual(Array(4).fill("50000"));
  expect(["50.5", "ten", ""].map(typedWhole)).toEqual([null, null, null]);
});
