// An address's PayPal or Stripe destination, in the account and in the miner's settings.

export const destination = {
  title: "Payment destination",
  text: "The pool buys your balance and pays this account instead of your wallet. If it is not yours, remove it.",
  unreadable: "(this node cannot decrypt the account)",
  unsigned: "Awaiting your wallet’s signature",
  unsignedText:
    "Payouts go to your wallet until you sign. If you did not choose this destination, do not sign, and secure your account.",
  waitingText: (time: string) =>
    `Your balance waits for your signature until ${time}, and is then paid to your wallet. If you did not choose this destination, do not sign, and secure your account.`,
  pending: (time: string) => `Takes effect on ${time}`,
  active: "Active",
  review: "Review and sign",
  signTitle: "Confirm payment destination",
  signText:
    "Your signature sends this address’s payouts to the PayPal or Stripe account that the message names. Sign only if that account is yours.",
  submit: "Confirm destination",
  remove: "Remove destination",
} as const;
