import { coin } from "@/coins/current";

export const fees = {
  earned: "Earned in 30 days",
  earnedHint: "The pool’s fees and the result of PPS and FPPS, before incentives and donations.",
  setAside: "Set aside",
  setAsideHint:
    "Funds that the pool holds for a purpose, including deposits to the bonus pool. Retained fees cover network fees and payments that a restore lost.",
  /** By ledger account. */
  purposes: {
    incentives: "Rebates and commissions",
    bonus: "Bonus pool",
    donations: "Donations",
    fee_budget: "Network fees",
  },
  retained: "Retained",
  available: "Available",
  daily: (share: string) => `${share} daily`,
  manual: "Withdraw fees here, or add fee recipients under Settings to pay them out daily.",
  automatic: "The available fees are credited to these recipients once a day.",
  withdraw: {
    label: "Withdraw fees",
  },
};

export const recipients = {
  address: (number: number) => `Recipient ${number}`,
  share: (number: number) => `Share ${number} (%)`,
  add: "Add recipient",
  remove: "Remove",
  removeOne: (number: number) => `Remove recipient ${number}`,
  line: (address: string, percent: string) => `${address}: ${percent}%`,
  duplicate: "An address is listed twice.",
  zero: "Every share must be above 0%.",
  total: (percent: string) => `The shares add up to ${percent}%, but must add up to 100%.`,
};

export const income = {
  title: "Net income",
  byDay: "Daily figures",
  get note() {
    return `Amounts are in ${coin.symbol}, by UTC day. Blocks count on the day on which they settle.`;
  },
  period: "Period",
  periods: [
    ["7", "7 days"],
    ["30", "30 days"],
    ["90", "90 days"],
    ["365", "1 year"],
  ],
  export: "Export CSV",
  day: "Day",
  total: "Total",
  columns: {
    blocks_atomic: "Block rewards",
    pplns_fees_atomic: "PPLNS fees",
    solo_fees_atomic: "Solo fees",
    reserve_result_atomic: "PPS and FPPS result",
    incentives_atomic: "Incentives paid",
    rebates_atomic: "Of which rebates",
    commissions_atomic: "Of which commissions",
    bonuses_atomic: "Of which bonuses",
    donations_atomic: "Donations",
    network_fees_atomic: "Network fees",
    rounding_atomic: "Rounding",
    adjustments_atomic: "Adjustments paid",
    losses_atomic: "Losses",
    net_atomic: "Net income",
    withdrawals_atomic: "Withdrawn",
  },
  summary: (amount: string) => `${amount} ${coin.symbol} in this period`,
  withdrawn: (amount: string) => `${amount} ${coin.symbol} withdrawn`,
  empty: "No income in this period.",
} as const;

export const accountList = {
  title: "Ledger accounts",
  showZero: "Show accounts with a zero balance",
  differences: "Differences from the chain and the wallet",
  repair: "To repair a difference, run raftpool payout reconcile on a node with a wallet.",
  deposit:
    "A surplus is usually a deposit. If you sent it, record it with Move funds, from Deposits.",
};

export const price = {
  title: "Price",
  note: "Fiat values on the site use this price, and payment gateways buy balances at it.",
  none: "The pool has no current price, so the site shows no fiat values and gateways pay nothing.",
  origins: { manual: "Manual price", feed: "Price feed", held: "Held by the feed" },
  inUse: "In use",
  expires: "expires",
  expired: "expired",
  restricted: "While two approvals are required, change it with “raftpool price” on a node.",
  set: {
    label: "Set price",
  },
  get amount() {
    return `Price of 1 ${coin.symbol}`;
  },
  currency: "Currency",
  lifetime: "Valid for (hours)",
  confirm: "Set it even if it is more than 20% from the last price, or in another currency",
  accept: {
    label: "Accept",
    title: "Accept the held price",
  },
  clear: {
    label: "Remove",
    title: "Remove the manual price",
  },
};

export const unsaved = {
  title: "Discard unsaved changes?",
  text: "Your changes have not been applied. They are lost if you leave this page.",
  stay: "Keep editing",
  leave: "Discard and leave",
};
