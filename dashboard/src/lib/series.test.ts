import { expect, test } from "vitest";
import { rates } from "./series";

const STEP = 600_000;
const span = (index: number, work: string) => ({
  start_ms: index * STEP,
  shares: 3,
  work,
  rejects: { stale: 1, duplicate: 1 },
});

test("spans that are missing are zero, not a line between their neighbours", () => {
  const points = rates([span(0, "600000"), span(2, "1200000")], STEP, 3 * STEP);
  expect(points.rates).toEqual([1_000, 0, 2_000]);
  expect(points.shares).toEqual([3, 0, 3]);
  expect(points.rejects).toEqual([2, 0, 2]);
});

test("the current span uses its elapsed time", () => {
  const points = rates([span(0, "600000"), span(1, "300000")], STEP, 1.5 * STEP);
  expect(points.rates).toEqual([1_000, 1_000]);
});

test("a span that has barely begun is omitted, unless it is the only one", () => {
  expect(rates([span(0, "600000"), span(1, "1")], STEP, 1.1 * STEP).rates).toEqual([1_000]);
  expect(rates([span(0, "60000")], STEP, 0.1 * STEP).rates).toEqual([1_000]);
  expect(rates([], STEP, STEP).times).toEqual([]);
});

test("the first span counts from the first share, over a minute at least", () => {
  const began = 100 * STEP + 240_000;
  const points = rates([span(100, "120000")], STEP, began + 120_000, began);
  expect(points).toMatchObject({ rates: [1_000], starts: [began], times: [began + 60_000] });
  expect(rates([span(100, "60000")], STEP, began + 2_000, began).rates).toEqual([1_000]);
  expect(rates([span(100, "60000")], STEP, began - STEP, began).rates).toEqual([1_000]);
});

test("a new series loses no work at the boundary of two spans", () => {
  const boundary = 101 * STEP;
  const early = [span(100, "10000"), span(101, "300000")];
  expect(rates(early, STEP, boundary + 300_000, boundary - 10_000).rates).toEqual([1_000]);
  const late = [span(100, "300000"), span(101, "10000")];
  expect(rates(late, STEP, boundary + 10_000, boundary - 300_000).shares).toEqual([6]);
  const both = [span(100, "300000"), span(101, "600000")];
  expect(rates(both, STEP, boundary + 300_000, boundary - 300_000).rates).toEqual([1_000, 2_000]);
});
