import type { Blocks, MinerPayout } from "@/api/types";
import { formatShortAmount } from "@/lib/amount";
import { charts } from "@/lib/messages";
import { formatCount } from "@/lib/number";
import type { Marker } from "../chart/types";

/** If older blocks are missing, the oldest marker says so in the legend. */
export function blockMarkers(page: Blocks | undefined): Marker[] {
  const blocks = page?.items ?? [];
  const oldest = page?.next_before ? blocks.at(-1) : undefined;
  return blocks.map((block) => ({
    at_ms: block.found_at_ms,
    kind: "block",
    label: charts.blockAt(formatCount(block.height)),
    legend: block === oldest ? charts.latestBlocks(blocks.length) : undefined,
  }));
}

export function payoutMarkers(payouts: readonly MinerPayout[]): Marker[] {
  return payouts.map(({ payout, transfer_atomic }) => ({
    at_ms: payout.reserved_at_ms,
    kind: "payout",
    label: charts.payoutOf(formatShortAmount(transfer_atomic)),
  }));
}
