// Apart from the miner page's messages, which accounts do not need.

export const funds = {
  balance: "Balance",
  immature: "Immature",
  paid: "Paid",
  inFlight: (amount: string) => `${amount} pending`,
} as const;
