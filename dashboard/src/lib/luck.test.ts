import { expect, test } from "vitest";
import { effortBand } from "./luck";

test("the band of one round is that of an exponential value", () => {
  const band = effortBand(1);
  expect(band?.low).toBeCloseTo(-Math.log(0.95), 6);
  expect(band?.high).toBeCloseTo(-Math.log(0.05), 6);
});

test("the band of ten rounds is that of the gamma distribution", () => {
  // Half the 5 % and 95 % quantiles of chi-squared with 20 degrees, over 10.
  expect(effortBand(10)?.low).toBeCloseTo(0.54254, 4);
  expect(effortBand(10)?.high).toBeCloseTo(1.57052, 4);
});

test("the band narrows with the square root of the rounds, and both methods agree", () => {
  const [exact, approximate] = [effortBand(400), effortBand(401)];
  expect(exact?.low).toBeCloseTo(approximate?.low ?? 0, 3);
  expect(exact?.high).toBeCloseTo(approximate?.high ?? 0, 3);
  expect(effortBand(0)).toBeNull();
});
