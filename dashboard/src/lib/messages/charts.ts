import { coin } from "@/coins/current";
import type { Range } from "../range";

export const charts = {
  range: "Time range",
  ranges: { day: "24 h", week: "7 d", month: "30 d", quarter: "90 d" } satisfies Record<
    Range,
    string
  >,
  asTable: "Show as table",
  asChart: "Show as chart",
  time: "Time",
  payout: "Payouts",
  latestPayouts: (count: number) => `Latest ${count} payouts`,
  hashrate: "Hashrate",
  shares: "Shares",
  refused: "Rejected",
  none: "No shares in this period.",
  failed: "This chart could not be displayed.",
  summary: (low: string, high: string, mean: string, span: string) =>
    `Between ${low} and ${high} over ${span}, ${mean} on average.`,
  average: (mean: string, span: string) => `${mean} on average over ${span}.`,
  blocksFound: (count: string) => `Pool blocks: ${count}`,
  payoutOf: (amount: string) => `Payout of ${amount} ${coin.symbol}`,
} as const;
