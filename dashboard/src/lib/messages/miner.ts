import { coin } from "@/coins/current";
import { byCode } from "../translation";

export const miner = {
  title: (address: string) => `Miner ${address}`,
  tabs: {
    workers: "Workers",
    rewards: "Rewards",
    payouts: "Payouts",
    statement: "Statement",
    fees: "Fees",
    settings: "Settings",
  },
  alertMe: "Alert me",
  tabList: "Miner details",
  csv: {
    rewards: "Export rewards (CSV)",
    payouts: "Export payouts (CSV)",
    statement: "Export statement (CSV)",
    yearly: (year: number) => `Yearly statement for ${year} (CSV)`,
  },
  onHold:
    "The pool operator has put payouts to this address on hold. It continues to earn rewards.",
  cards: {
    hashrate: "Hashrate, 10 min",
    error: (percent: string) => `±${percent}`,
    hour: "1 hour",
    day: "24 hours",
    active: (active: number, offline: number) =>
      offline > 0 ? `${active} online, ${offline} offline` : `${active} online`,
    workers: "Workers",
    balanceHint:
      "Your confirmed earnings. The balance is included in the next payout once it reaches the minimum payout.",
    toMinimum: (percent: string) => `${percent} of the minimum`,
    due: "due in the next payout",
    debt: (amount: string) => `${amount} ${coin.symbol} overpaid, withheld from earnings`,
    immatureHint:
      "Your rewards from blocks that could still be orphaned. They are added to your balance once the blocks are stable.",
    window: (percent: string) => `${percent} of the window`,
    now: "Estimated next-block reward",
    nowHint:
      "Your reward if the pool found a PPLNS block now, based on the expected reward of its last block. The block is split over the PPLNS window, which contains the most recent work.",
    perDay: "Estimated daily earnings",
    perDayHint:
      "Average daily earnings at your hashrate over the last hour. Actual earnings vary with luck; the calculator shows the range.",
    fee: (percent: string) => `your fee is ${percent}`,
    lastShare: "Last share",
    shares: "Shares",
    refused: (percent: string) => `${percent} rejected`,
  },
  chart: "Hashrate",
  workers: {
    columns: {
      difficulty: "Difficulty",
      shares: "Accepted",
    },
    notAdjusted: "Fixed or initial",
    empty: "No workers yet",
  },
  states: { ok: "Online", low: "Low hashrate", offline: "Offline", banned: "Banned" },
  stateWords: {
    ok: "The worker is submitting shares normally.",
    low: "The hashrate is far below this worker’s 24-hour average.",
    offline: "No recent shares. Check that the rig is running and can reach the pool.",
    banned:
      "The pool is temporarily rejecting this worker’s shares because most of them were invalid.",
  },
  payouts: {
    empty: "No payouts yet",
    emptyText: (missing: string) =>
      `This address needs ${missing} ${coin.symbol} more to reach the minimum payout.`,
    amount: "Received",
  },
  rewards: {
    empty: "No rewards yet",
    emptyText:
      "Your reward appears here when the pool finds a block while your shares are in the PPLNS window.",
    columns: {
      block: "Height",
      hash: "Hash",
      found: "Found",
      state: "Status",
      scheme: "Scheme",
      part: "Your portion",
      amount: "Amount",
    },
  },
  statement: {
    empty: "No entries yet",
    emptyText: "All balance changes for this miner appear here, with the related block or payout.",
    columns: { block: "Reference", found: "Time", fee: "Pool fee", amount: "Amount" },
    what: /* @__PURE__ */ byCode({
      block_settled: "Block credited",
      block_distributed: "Block distributed",
      block_found: "Block found",
      block_orphaned: "Block orphaned",
      block_reopened: "Block reopened",
      work_paid: "Shares credited",
      payout_reserved: "Payout reserved",
      payout_confirmed: "Payout confirmed",
      payout_released: "Payout cancelled",
      payout_abandoned: "Payout abandoned",
      payout_reconciled: "Payout found on chain",
      funds_moved: "Manual adjustment",
      fees_paid: "Pool fee income",
      sale_reserved: "Sale reserved",
      sale_paid: "Sale paid",
      sale_returned: "Sale returned",
      rebates_paid: "Rebate",
      commissions_paid: "Referral commission",
      bonus_paid: "Bonus",
      debt_repaid: "Debt repaid",
      opening_balance: "Opening balance",
      credit_offset: "Already paid before a restore",
    }),
    entry: "Entry",
    blockNumber: (number: string) => `Block #${number}`,
    payoutNumber: (number: string) => `Payout #${number}`,
  },
  unknown: {
    title: "No shares from this address yet",
    text: "The address is valid, but the pool has not accepted any shares for it.",
    check: "Troubleshooting",
    steps: [
      "Check that your miner is configured with this address.",
      "Check that your miner reports a connection and accepted shares.",
      "Wait a minute. Slow hardware needs longer to find its first share.",
    ],
    start: "Set up a miner",
  },
  invalid: "Invalid payout address",
  waiting: "This page updates automatically when the first share arrives.",
} as const;

export const worker = {
  title: (name: string) => `Worker ${name}`,
  back: "All workers",
  stats: {
    rate: "Hashrate, 10 min",
    day: "24 hours",
    difficulty: "Difficulty",
    difficultyHint:
      "This worker’s share difficulty. The pool adjusts it so that the worker finds a share every few seconds. It is the same on every node.",
    accepted: "Accepted",
    refused: "Rejected",
    last: "Last share",
  },
  refused: {
    title: "Rejected shares",
    none: "No rejected shares.",
    columns: { reason: "Reason", count: "Shares", part: "Percentage", advice: "What to do" },
    reasons: /* @__PURE__ */ byCode({
      stale: "Stale",
      job_not_found: "Job not found",
      duplicate: "Duplicate",
      low_difficulty: "Low difficulty",
      unauthorized: "Not logged in",
      malformed: "Malformed",
      overloaded: "Pool overloaded",
      no_quorum: "No quorum",
      other: "Other",
    }),
    advice: /* @__PURE__ */ byCode({
      stale:
        "The share arrived after its job had expired. Use a closer node and check your connection. A stale rate of 1–2% is normal.",
      job_not_found:
        "The job came from another node or was issued before a restart. This is harmless after a reconnect.",
      duplicate: "The miner submitted the same share twice. Update your mining software.",
      low_difficulty:
        "The share was invalid for its job. Check for unstable overclocking, faulty hardware or the wrong algorithm.",
      unauthorized:
        "The miner submitted shares before its login completed. Update your mining software.",
      malformed: "The pool could not parse the share. Check the protocol and port.",
      overloaded: "The node was too busy to verify the share. Try another node.",
      no_quorum:
        "A majority of the nodes was unavailable, so the share could not be stored safely.",
      other: "The share was rejected for another reason.",
    }),
  },
  sessions: {
    title: "Connections",
    note: (node: string) => `Connections to ${node}. Each node reports only its own connections.`,
    none: (node: string) =>
      `Not connected to ${node}, which serves this page. The worker may be connected to another node.`,
    unnamed: "unknown miner",
    columns: {
      agent: "Mining software",
      protocol: "Protocol",
      since: "Connected for",
      difficulty: "Difficulty",
      accepted: "Accepted",
      last: "Last share",
    },
    tls: "TLS",
    plain: "no TLS",
  },
  chart: "Hashrate",
  missing: "Worker not found",
  missingText: "See the miner’s page for a list of its workers.",
} as const;
