import { coin } from "@/coins/current";

export const payoutRequest = {
  title: "Request a payout",
  text: "Collect a balance below the minimum payout, for example when you stop mining. You can do so once a week.",
  withFee: (balance: string, fee: string, highest: string) =>
    `Your balance is ${balance} ${coin.symbol}. For the network fee, the pool withholds about ${fee} ${coin.symbol}, more if few others are paid with you, and at most ${highest} ${coin.symbol}.`,
  withUnknownFee: (balance: string, highest: string) =>
    `Your balance is ${balance} ${coin.symbol}. You pay the network fee, which is not known yet. The payout waits while it exceeds ${highest} ${coin.symbol}.`,
  remainder:
    "Any part of the withheld fee that is not used returns to your balance. That is too little for another payout, unless you mine again.",
  earning:
    "Rewards that are still confirming, or that your last shares may earn, are not included.",
  submit: "Request payout",
  empty: "You have no balance to pay out.",
  tooSmall: (balance: string, minimum: string) =>
    `Your balance of ${balance} ${coin.symbol} is too small for the network fee. A payout needs at least ${minimum} ${coin.symbol}.`,
  tooSoon: (time: string) =>
    `You have requested a payout within the last week. The next request is possible from ${time}.`,
  open: "Your payout is requested. It follows those that are already due. If the network fee stays too high for a week, the request expires.",
  held: "The pool operator has put payouts to this address on hold.",
  gateway: "This address is not paid to its wallet at the moment, so you cannot request a payout.",
} as const;
