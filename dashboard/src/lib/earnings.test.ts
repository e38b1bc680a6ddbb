import { expect, test } from "vitest";
import { dailyEarnings, expectedBlockTime } from "./earnings";

const chain = { difficulty: "8640000", next_reward_atomic: "900", average_fees_atomic: "100" };

test("earnings are the expected blocks with their transaction fees, less the pool's fee", () => {
  expect(dailyEarnings(1_000, chain, 100)).toBe(9_900n);
  expect(dailyEarnings(0.5, chain, 0)).toBe(5n);
  expect(dailyEarnings(0, chain, 100)).toBe(0n);
});

test("nothing is estimated without a difficulty, a reward or a finite hashrate", () => {
  expect(dailyEarnings(1, { ...chain, difficulty: null }, 0)).toBeNull();
  expect(dailyEarnings(1, { ...chain, next_reward_atomic: null }, 0)).toBeNull();
  expect(dailyEarnings(Number.MAX_VALUE, chain, 0)).toBeNull();
});

test("without any hashrate no block comes", () => {
  expect(expectedBlockTime(0, 5)).toBe(Number.POSITIVE_INFINITY);
  expect(expectedBlockTime(10, 600)).toBe(60_000);
});
