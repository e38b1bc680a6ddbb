import { afterEach, expect, test, vi } from "vitest";
import { poolNow, resetPoolTime, timed } from "./clock";

afterEach(() => {
  vi.useRealTimers();
  resetPoolTime();
});

/** Returns the offset after a response from a node whose clock is ahead by `skew_ms`. */
async function offsetAfter(skew_ms: number, latency_ms: number) {
  const response = timed(Promise.resolve(Date.now() + skew_ms), (now_ms) => now_ms);
  vi.advanceTimersByTime(latency_ms);
  await response;
  return poolNow() - Date.now();
}

test("a slow response does not shift the clock, and a node's other time does", async () => {
  vi.useFakeTimers();
  expect(await offsetAfter(0, 5_000)).toBe(0);
  expect(await offsetAfter(60_000, 0)).toBe(60_000);
  expect(await offsetAfter(60_000, 5_000)).toBe(60_000);
});
