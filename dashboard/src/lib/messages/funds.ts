// Separate from the miner page's messages, which the account pages do not need.

export const funds = {
  unpaid: "Unpaid",
  confirming: "Confirming",
  ready: "Ready",
  sending: "Sending",
  paid: "Total paid",
} as const;
