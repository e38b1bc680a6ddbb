// Payouts through PayPal and Stripe, in the account.

import { byCode } from "../translation";

export const sales = {
  title: "Payout method",
  address: "Address",
  current: "Current method",
  destination: "Account",
  choice: "Receive payouts by",
  wallet: "Wallet",
  useWallet: "Use wallet",
  confirm: (provider: string) => `Confirm ${provider}`,
  email: "PayPal email address",
  emailHint: "Check it carefully: a payment to someone else’s account cannot be recalled.",
  country: "Country code",
  countryHint: "Two letters, such as DE. Leave empty for the pool’s country.",
  openStripe: "Continue to Stripe",
  reopenStripe: "Back to Stripe’s form",
  restart: "Start over",
  price: (symbol: string) => `Price of 1 ${symbol}`,
  noPrice: "Not available",
  spread: "Spread",
  fee: "Fee",
  minimum: "Minimum sale",
  firstMaximum: "Maximum first sale",
  maximum: "Maximum sale",
  dailyLimit: "Daily limit for all miners",
  howItWorks:
    "Whenever your balance reaches the minimum, the pool buys it at the price and on the terms of that moment, less the spread and the fee. A new account requires your wallet’s signature and takes effect after 48 hours.",
  pending: (time: string) =>
    `This payout method takes effect on ${time}. Until then, payouts go to your wallet.`,
  due: (coins: string, payment: string) =>
    `A sale is due: ${coins} for about ${payment}. It waits if the provider is unavailable.`,
  insteadOfWaiting:
    "If you prefer not to wait, switch to your wallet: your balance then joins the pool’s on-chain payouts. Switching back requires a signature and takes 48 hours.",
  obstacles: /* @__PURE__ */ byCode({
    no_destination: "Payouts go to your wallet.",
    not_offered: "The pool no longer offers this method, so payouts go to your wallet.",
    paused: "Payments through this gateway are paused. Your balance is kept until they resume.",
    held: "The operator has put payouts to this address on hold.",
    open: "A sale is in progress.",
    waiting:
      "Sales wait for 24 hours after a returned sale, and for 48 hours after the pool’s terms become less favourable.",
    no_price:
      "The pool has no current price, so nothing is sold for now. After a day without a price, your balance is paid to your wallet.",
    daily_limit: "The pool’s daily limit has been reached. Sales continue after midnight UTC.",
    below_minimum: "Your balance is sold once it reaches the minimum.",
  }),
  noneOwned: "No verified address",
  noneOwnedText: "Prove ownership of an address on the overview to choose how it is paid.",
  list: "Sales",
  noSales: "No sales yet",
  status: "Status",
  provider: "Provider",
  sold: "Coins sold",
  net: "Payment",
  created: "Created",
  states: {
    reserved: "Queued",
    sending: "Sending",
    sent: "Sent",
    unknown: "Under review",
    paid: "Paid",
    returned: "Returned to balance",
    reversed: "Reversed",
  },
  receipt: {
    name: "Receipt",
    title: (id: number) => `Receipt #${id}`,
    back: "All sales",
    print: "Print",
    buyer: "Pool",
    note: "Note",
    paidAt: "Payment date",
    gross: "Value after spread",
    reference: "Provider’s reference",
    refunds: "Refunds",
    refundPending: (payment: string) => `${payment}, awaiting the operator’s review`,
    refundCredited: (payment: string, coins: string) =>
      `${payment}, credited to your balance as ${coins}`,
    refundSettled: (payment: string) => `${payment}, settled without a credit`,
  },
} as const;
