// The panel's text about what a reversal, debit, rejection or hold stops.

export const undo = {
  stops: (amount: string) =>
    `This stops ${amount} that is waiting to be paid. Its payment is planned again without it.`,
  stopped: (amount: string) => `Stopped ${amount} that was waiting to be paid.`,
  tooLate: (amount: string) => `Too late for ${amount}, which has already been signed or sent.`,
  rejected: (cause: string) => `This would fail: ${cause}`,
  unknown: "It is unknown whether a payment has already been signed or sent.",
  alsoHeld: (author: string, reason: string) => `Also held by ${author}: ${reason}`,
  staysHeld: (reason: string) => `This removes the hold “${reason}”. The address stays on hold.`,
  needsCashier: "Only a cashier or an owner can remove this hold",
} as const;
