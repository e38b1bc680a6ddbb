import { expect, test } from "vitest";
import {
  formatAhead,
  formatDuration,
  formatMinutes,
  formatRelative,
  formatRoughly,
  SPAN,
} from "./time";

const plain = (text: string) => text.replaceAll("\u00a0", " ");

test("durations name the two largest units", () => {
  expect(plain(formatDuration(42_900))).toBe("42 s");
  expect(plain(formatDuration(5 * SPAN.MINUTE))).toBe("5 min");
  expect(plain(formatDuration(2 * SPAN.HOUR + 5 * SPAN.MINUTE))).toBe("2 h 5 min");
  expect(plain(formatDuration(3 * SPAN.DAY + 4 * SPAN.HOUR + 59 * SPAN.MINUTE))).toBe("3 d 4 h");
  expect(plain(formatDuration(SPAN.DAY))).toBe("1 d");
  expect(plain(formatDuration(-5))).toBe("0 s");
});

test("an estimate is one rounded unit", () => {
  expect(plain(formatRoughly(100 * SPAN.MINUTE))).toBe("2 h");
  expect(plain(formatRoughly(200))).toBe("1 s");
  expect(formatRoughly(Number.POSITIVE_INFINITY)).toBe("–");
});

test("a long estimate is in months or years", () => {
  const roughly = (days: number) => plain(formatRoughly(days * SPAN.DAY, "en"));
  expect([99, 100, 700, 800, 19_629, 4_567_890].map(roughly)).toEqual([
    "99 d",
    "3 months",
    "23 months",
    "2 years",
    "54 years",
    "13,000 years",
  ]);
});

test("relative times are worded as durations, never as calendar days", () => {
  expect(plain(formatRelative(0, 2 * SPAN.HOUR + 57 * SPAN.MINUTE))).toBe("2 h 57 min ago");
  expect(plain(formatRelative(0, 36 * SPAN.HOUR))).toBe("1 d 12 h ago");
  expect(plain(formatRelative(SPAN.DAY, 0))).toBe("in 1 d");
  expect(formatRelative(1_000, 1_000)).toBe("now");
});

test("remaining minutes are rounded up", () => {
  expect(formatAhead(24 * SPAN.MINUTE, "en")).toBe("in 24 minutes");
  expect(formatAhead(23 * SPAN.MINUTE + 1, "en")).toBe("in 24 minutes");
  expect(formatAhead(10, "en")).toBe("in 1 minute");
  expect(formatMinutes(9.5 * SPAN.MINUTE, "en")).toBe("10 minutes");
});
