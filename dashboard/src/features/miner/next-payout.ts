// When a miner can expect the next payout.

import type { Miner, Pool } from "@/api/types";
import { parseAtomic } from "@/lib/amount";
import { SPAN } from "@/lib/time";

export type NextPayout =
  | { kind: "held" | "paused" | "due" | "unknown" }
  | { kind: "expected"; wait_ms: number }
  /** The balance is below the minimum and is not growing. */
  | { kind: "short"; missing: bigint };

/** The balance at which the miner's payout method pays; null while that is unknown. */
export function minimumOf(miner: Miner): bigint | null {
  return parseAtomic(
    miner.payout_provider ? miner.sale_minimum_atomic : miner.payout_threshold_atomic,
  );
}

/** `confirm_ms` is the time that a new block needs to become final, if it is known. */
export function nextPayout(
  miner: Miner,
  payouts: Pick<Pool["payouts"], "paused_reason" | "next_earliest_at_ms">,
  confirm_ms: number | null,
  now_ms: number,
): NextPayout {
  if (miner.on_hold) return { kind: "held" };
  if (payouts.paused_reason) return { kind: "paused" };
  const minimum = minimumOf(miner);
  if (minimum === null) return { kind: "unknown" };
  // Gateways do not follow the schedule of on-chain payouts.
  const scheduled_ms = miner.payout_provider ? 0 : (payouts.next_earliest_at_ms ?? 0) - now_ms;
  const after = (wait_ms: number): NextPayout => {
    const longer_ms = Math.max(wait_ms, scheduled_ms);
    return longer_ms > 0 ? { kind: "expected", wait_ms: longer_ms } : { kind: "due" };
  };
  const ready = BigInt(miner.balance_atomic) - BigInt(miner.debt_atomic);
  if (ready >= minimum) return after(0);
  const missing = minimum - ready - BigInt(miner.immature_atomic);
  // The estimate lags by an hour, so it outlives the workers.
  const perDay = miner.workers.active > 0 ? parseAtomic(miner.estimated_day_atomic) : null;
  if (missing > 0n && !perDay) return { kind: "short", missing };
  if (confirm_ms === null) return { kind: "unknown" };
  const mining_ms = missing > 0n && perDay ? Number((missing * BigInt(SPAN.DAY)) / perDay) : 0;
  return after(mining_ms + confirm_ms);
}
