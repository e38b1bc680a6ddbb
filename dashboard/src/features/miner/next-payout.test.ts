import { expect, test } from "vitest";
import type { Miner } from "@/api/types";
import { SPAN } from "@/lib/time";
import { recorded } from "@/testing/recorded";
import { nextPayout } from "./next-payout";

const NOW_MS = 1_800_000_000_000;
const CONFIRM_MS = 2 * SPAN.MINUTE;
const base = recorded("/api/v1/miners/{address}");
/** It earns 100 an hour, and has half of its minimum. */
const MINER: Miner = {
  ...base,
  payout_provider: null,
  payout_threshold_atomic: "1000",
  balance_atomic: "500",
  immature_atomic: "0",
  debt_atomic: "0",
  estimated_day_atomic: "2400",
};
const IDLE = { workers: { ...base.workers, active: 0 } };
const PAYPAL = { payout_provider: "paypal", sale_minimum_atomic: "600" } as const;

const next = (change: Partial<Miner>, scheduledIn_ms = 0, paused_reason: string | null = null) =>
  nextPayout(
    { ...MINER, ...change },
    { paused_reason, next_earliest_at_ms: NOW_MS + scheduledIn_ms },
    CONFIRM_MS,
    NOW_MS,
  );
const inHours = (hours: number, more_ms = CONFIRM_MS) => ({
  kind: "expected",
  wait_ms: hours * SPAN.HOUR + more_ms,
});

test("the missing amount has to be mined and confirmed", () => {
  expect(next({})).toEqual(inHours(5));
  expect(next({ immature_atomic: "300" })).toEqual(inHours(2));
  expect(next({ debt_atomic: "100" })).toEqual(inHours(6));
  expect(next({ ...IDLE, immature_atomic: "500" })).toEqual(inHours(0));
});

test("no payout comes before the pool's schedule", () => {
  expect(next({}, 8 * SPAN.HOUR)).toEqual(inHours(8, 0));
  expect(next({ balance_atomic: "1000" }, SPAN.HOUR)).toEqual(inHours(1, 0));
  expect(next({ balance_atomic: "1000" }, -SPAN.HOUR)).toEqual({ kind: "due" });
});

test("a gateway has its own minimum and no schedule", () => {
  expect(next(PAYPAL, 8 * SPAN.HOUR)).toEqual(inHours(1));
  expect(next({ ...PAYPAL, sale_minimum_atomic: null })).toEqual({ kind: "unknown" });
});

test("no time is promised without running workers, or while payouts are stopped", () => {
  expect(next(IDLE)).toEqual({ kind: "short", missing: 500n });
  expect(next({ estimated_day_atomic: "0" })).toEqual({ kind: "short", missing: 500n });
  expect(next({ balance_atomic: "1000", on_hold: true })).toEqual({ kind: "held" });
  expect(next({ balance_atomic: "1000" }, 0, "maintenance")).toEqual({ kind: "paused" });
});
