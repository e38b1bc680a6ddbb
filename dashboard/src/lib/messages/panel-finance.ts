import { coin } from "@/coins/current";

export const fees = {
  title: "Pool fees",
  available: "Available",
  retained: "Retained",
  retainedNote: "Retained fees cover network fees and payments that a restore lost.",
  manual: "Withdraw fees here, or add fee recipients under Settings to pay them out daily.",
  automatic: "The available fees are credited to these recipients once a day.",
  withdraw: {
    label: "Withdraw fees",
    text: "The amount is credited to the address’s balance and sent with an ordinary payout. You can reverse a withdrawal in the audit log.",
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
  title: "Income",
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
    donations_atomic: "Donations",
    network_fees_atomic: "Network fees",
    net_atomic: "Net income",
  },
  summary: (amount: string) => `Net income in this period: ${amount} ${coin.symbol}.`,
  empty: "No income in this period.",
} as const;

export const accountList = { showZero: "Show accounts with a zero balance" };

export const unsaved = {
  title: "Discard unsaved settings?",
  text: "Your changes have not been applied. They are lost if you leave this page.",
  stay: "Keep editing",
  leave: "Discard and leave",
};

export const links = { security: "Set up 2FA", payouts: "Review payout" };
