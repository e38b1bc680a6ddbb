import type { BlockCounts, MinerPayout } from "@/api/types";
import { formatAmount } from "@/lib/amount";
import { charts } from "@/lib/messages";
import { formatCount } from "@/lib/number";
import type { Marker } from "../chart/types";

/** One marker in the middle of each interval with blocks. */
export function blockMarkers(counts: BlockCounts | undefined): Marker[] {
  if (!counts) return [];
  return counts.items.map(({ start_ms, blocks }) => ({
    at_ms: start_ms + counts.step_ms / 2,
    kind: "block",
    count: blocks,
    label: charts.blocksFound(formatCount(blocks)),
  }));
}

/** If older payouts are missing, the oldest marker says so in the legend. */
export function payoutMarkers(payouts: readonly MinerPayout[], hasOlder: boolean): Marker[] {
  return payouts.map(({ payout, transfer_atomic }, index) => ({
    at_ms: payout.reserved_at_ms,
    kind: "payout",
    count: 1,
    label: charts.payoutOf(formatAmount(transfer_atomic)),
    legend:
      hasOlder && index === payouts.length - 1 ? charts.latestPayouts(payouts.length) : undefined,
  }));
}
