import { coin } from "@/coins/current";
import { byCode } from "../translation";

export const payouts = {
  title: "Payouts",
  schedule: {
    title: "Schedule",
    threshold: "Minimum payout",
    interval: "Payout interval",
    next: "Earliest next payout",
    now: "now",
    open: "In progress",
    none: "none",
    feePayer: /* @__PURE__ */ byCode({
      miners: "miners pay network fee",
      pool: "pool pays network fee",
    }),
    queue: "Queued",
    queueNote: (miners: number) => `${miners} ${miners === 1 ? "address" : "addresses"}`,
    daily: "Daily limit",
    unlimited: "no limit",
    paused: (reason: string) => `Payouts are paused: ${reason}`,
  },
  books: {
    title: "Pool funds",
    intro:
      "All funds that the pool has ever received are accounted for in exactly one of these categories.",
    balances: "Miner balances",
    in_flight: "Payouts in progress",
    selling: "Sales in progress",
    bought: "Bought from miners",
    undistributed: "Settled, awaiting distribution",
    paid: "Paid to miners",
    networkFees: "Network fees",
    fees: "Pool fees",
    reserve: "PPS and FPPS reserve",
    incentives: "Set aside for incentives",
    bonus: "Bonus pool",
    other: "Rounding, donations and fee budget",
    immature: "Expected from maturing blocks",
    owed: "Owed to miners",
    covered: "The ledger covers all amounts owed",
    sum: "Total",
  },
  reserve: {
    title: "Reserve",
    intro:
      "PPS and FPPS shares are credited immediately from a reserve, which is funded by the blocks found under those schemes.",
  },
  columns: {
    id: "Payout",
    time: "Created",
    state: "Status",
    transaction: "Transaction",
    payees: "Recipients",
    amount: "Amount",
    fee: "Network fee",
    confirmations: "Confirmations",
  },
  number: (id: string) => `#${id}`,
  empty: {
    title: "No payouts yet",
    text: (minimum: string) =>
      `Balances of ${minimum} ${coin.symbol} or more are paid automatically. Payouts start after the first block is credited.`,
  },
} as const;
