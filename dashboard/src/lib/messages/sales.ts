// Payouts through PayPal and Stripe, in the account.

import { byCode } from "../translation";

export const sales = {
  title: "Payout method",
  address: "Address",
  views: { label: "Show", payouts: "Payouts", fees: "Fees and referrals" },
  walletUntil: (provider: string, time: string) => `Wallet now, ${provider} from ${time}`,
  waitsUntil: (time: string) => `Your balance waits until ${time}. Check this account before then.`,
  onceSigned: (provider: string) => `${provider} after you sign`,
  walletUntilSigned: (provider: string) => `Wallet now, ${provider} after you sign`,
  change: "Change method",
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
  pays: (symbol: string, value: string) => `1 ${symbol} pays you ${value} now`,
  paysUnknown: "The pool has no current price.",
  lessFee: (fee: string) => `Each payment costs ${fee}.`,
  paidFrom: (minimum: string) => `The minimum payment is ${minimum}.`,
  terms: "Fees and limits",
  spread: "Exchange fee",
  fee: "Payment fee",
  firstMaximum: "Maximum first payment",
  maximum: "Maximum payment",
  dailyLimit: "Daily limit for all miners",
  howItWorks:
    "Once a day, if your balance has reached the minimum, the pool buys it at the price and on the terms of that moment. A new account requires your wallet’s signature and takes effect after 48 hours.",
  pending: "A new account takes effect after 48 hours. Until then, payouts go to your wallet.",
  due: (coins: string, payment: string) =>
    `A payment is due: ${coins} for about ${payment}. It waits if the provider is unavailable.`,
  insteadOfWaiting:
    "If you prefer not to wait, switch to your wallet: your balance then joins the pool’s on-chain payouts. Switching back requires a signature and takes 48 hours.",
  obstacles: /* @__PURE__ */ byCode({
    not_offered: "The pool no longer offers this method, so payouts go to your wallet.",
    paused: "Payments through this gateway are paused. Your balance is kept until they resume.",
    held: "The operator has put payouts to this address on hold.",
    open: "A payment is in progress.",
    waiting:
      "Payments wait for 24 hours after the previous one, and for 48 hours after the pool’s terms become less favourable.",
    no_price:
      "The pool has no current price, so payments wait. After a day without a price, your balance is paid to your wallet.",
    no_funds:
      "The pool’s account with this provider lacks funds. Your balance is kept, and the pool tries again every hour.",
    daily_limit:
      "The pool’s daily limit has been reached. Payments continue after midnight UTC, and large balances are paid in parts.",
    below_minimum: "Your balance is paid once it reaches the minimum payment.",
  }),
  notOwned: "Prove ownership to change payouts",
  notOwnedText:
    "On the overview, prove that you own an address to set its minimum payout and how it is paid.",
  history: "Payout history",
  status: "Status",
  provider: "Provider",
  sold: "Coins exchanged",
  net: "Payment",
  created: "Created",
  receipt: {
    title: (id: number) => `Receipt #${id}`,
    back: "All payouts",
    print: "Print",
    buyer: "Pool",
    note: "Note",
    paidAt: "Payment date",
    gross: "Value after exchange fee",
    reference: "Provider’s reference",
    refunds: "Refunds",
    refundPending: (payment: string) => `${payment}, awaiting the operator’s review`,
    refundCredited: (payment: string, coins: string) =>
      `${payment}, credited to your balance as ${coins}`,
    refundSettled: (payment: string) => `${payment}, settled without a credit`,
  },
} as const;
