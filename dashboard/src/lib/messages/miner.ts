import { coin } from "@/coins/current";
import { byCode } from "../translation";

export const miner = {
  title: (address: string) => `Miner ${address}`,
  tabs: {
    workers: "Workers",
    earnings: "Earnings",
    payouts: "Payouts",
    settings: "Settings",
  },
  views: { rewards: "Rewards", statement: "Statement", fees: "Fees" },
  alertMe: "Alert me",
  tabList: "Miner details",
  csv: {
    rewards: "Export rewards (CSV)",
    payouts: "Export wallet payouts (CSV)",
    statement: "Export statement (CSV)",
    tax: (year: number) => `Tax report for ${year} (CSV)`,
    yearly: (year: number) => `Yearly statement for ${year} (CSV)`,
  },
  onHold:
    "The pool operator has put payouts to this address on hold. It continues to earn rewards.",
  walletWait: (address: string, time: string) =>
    `Payments in a national currency for ${address} have stopped. Unless its wallet signs again, the balance is paid to that wallet from ${time}. If you have lost the wallet, contact the pool operator before then.`,
  alerts: {
    offline: (name: string, duration: string) => `${name} has been offline for ${duration}.`,
    neverOnline: (name: string) => `${name} has no accepted shares yet.`,
    banned: (name: string, end: string) => `${name} is banned until ${end}.`,
    all: (count: number) => `Workers not mining: ${count}.`,
  },
  hashrate: {
    label: "Hashrate",
    hint: "Estimated from the shares of the last 10 minutes, so it varies around what your miner reports.",
    online: (online: number, all: number) => `${online} of ${all} online`,
    hour: "1 h average",
    day: "24 h average",
    rejected: "Rejected",
  },
  unpaid: {
    hint: "Confirming: estimated rewards from blocks that could still be orphaned. Ready: your balance, which is paid once it reaches the minimum payout after the network fee. Sending: payouts that are on their way.",
    minimum: (amount: string) => `Minimum ${amount} ${coin.symbol}`,
    progress: "Progress towards the minimum payout",
    debt: (amount: string) => `${amount} ${coin.symbol} overpaid, withheld from earnings`,
    waiting: (amount: string, until: string) =>
      `For security, ${amount} ${coin.symbol} that an operator credited waits until ${until}. Your earnings are paid as usual.`,
    luck: "90% chance",
    nonstop: "If your rigs never stop",
    block: {
      pool: (amount: string) =>
        `If the pool finds a block now, you get ${amount}\u00a0${coin.symbol}.`,
      own: (amount: string) => `If you find a block now, you get ${amount}\u00a0${coin.symbol}.`,
      average: (duration: string) => `A block takes ${duration} on average.`,
      effort: (percent: string) => `Your effort so far is ${percent}.`,
    },
    next: {
      between: (low: string, high: string) => `Next payout in ${low} to ${high}`,
      within: (duration: string) => `Next payout within ${duration}`,
      approval: (amount: string) => `A payout of ${amount} ${coin.symbol} awaits approval`,
      sending: (amount: string) => `A payout of ${amount} ${coin.symbol} is on its way`,
      outage: "No payouts while the pool is offline",
      limit: "Next payout waits for the pool’s daily limit",
      delayed: "Payouts are delayed",
      expected: (duration: string) => `Next payout in about ${duration}`,
      due: "Next payout is due",
      fee: "Paid once your balance also covers the network fee",
      short: (amount: string) => `${amount} ${coin.symbol} short of a payout`,
      held: "Payouts are on hold",
      paused: "Payouts are paused",
      unknown: "Next payout is not known yet",
    },
  },
  earned: {
    label: "Earned in 24 h",
    hint: "Confirmed earnings of the last 24 hours. The daily estimate uses your 24-hour average hashrate. On your first day, it assumes that your rigs never stop. Actual earnings vary with luck.",
    scheme: "Scheme",
    estimate: "Daily estimate",
    estimateNonstop: "Daily, if nonstop",
    fee: "Your fee",
  },
  daily: {
    title: "Earnings per day",
    note: "Confirmed earnings, by UTC day",
    empty: "No earnings in this period.",
  },
  payouts: {
    empty: "No payouts yet",
    emptyText: "Your balance is paid once it reaches the minimum payout after the network fee.",
  },
  rewards: {
    empty: "No rewards yet",
    emptyText:
      "Your reward appears here when the pool finds a block while your shares are in the PPLNS window.",
    columns: {
      block: "Block",
      found: "Found",
      state: "Status",
      scheme: "Scheme",
      part: "Your share",
      amount: "Amount",
    },
  },
  statement: {
    empty: "No entries yet",
    emptyText: "All balance changes for this miner appear here, with the related block or payout.",
    columns: {
      entry: "Entry",
      time: "Time",
      fee: "Pool fee",
      amount: "Amount",
      balance: "Balance",
    },
    kinds: /* @__PURE__ */ byCode({
      block_settled: "Block",
      block_distributed: "Block",
      block_reversed: "Block dropped by the network",
      work_paid: "Shares credited",
      funds_moved: "Manual adjustment",
      fees_paid: "Pool fee income",
      rebates_paid: "Rebate",
      commissions_paid: "Referral commission",
      bonus_paid: "Bonus",
      credit: "Credit by the operator",
      credit_reversed: "Credit reversed by the operator",
      debit: "Debit by the operator",
      debit_reversed: "Debit reversed by the operator",
      fees_withdrawn: "Pool fees withdrawn by the operator",
      withdrawal_reversed: "Withdrawal reversed by the operator",
      opening_balance: "Opening balance",
      credit_offset: "Already paid before a restore",
    }),
    note: "Rewards are after the pool fee. Payouts include your part of the network fee.",
    otherKind: "Balance change",
    payout: (id: string) => `Payout #${id}`,
    sale: (provider: string, id: string) => `${provider} payment #${id}`,
    statuses: {
      sending: "Sending",
      paid: "Paid",
      cancelled: "Cancelled",
      returned: "Returned",
      rejected: "Rejected by the operator",
    },
  },
  unknown: {
    title: "No shares from this address yet",
    text: "The address is valid, but the pool has not accepted any shares for it.",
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
      "This worker’s share difficulty. The pool adjusts it so that the worker finds a share at a steady rate. It is the same on every node.",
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
  banned: (end: string, reason: string) => `This worker is banned until ${end}. Reason: ${reason}`,
  chart: "Hashrate",
  missing: "Worker not found",
  missingText: "See the miner’s page for a list of its workers.",
} as const;
