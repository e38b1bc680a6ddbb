// The panel's text about what a reversal, debit, rejection or hold stops.

import { coin } from "@/coins/current";

export const undo = {
  stopped: (amount: string) => `Stopped ${amount} that was waiting to be paid.`,
  tooLate: (amount: string) => `Too late for ${amount}, which has already been signed or sent.`,
  needsCashier: "Only a cashier or an owner can remove this hold",
} as const;

export const credits = {
  title: "Manual credits in this payment",
  credit: (part: string, whole: string | null, address: string, author: string) =>
    `${part} ${coin.symbol}${whole ? ` of ${whole} ${coin.symbol}` : ""} credited to ${address} by ${author}`,
  needsOwner: "An owner can reverse a credit.",
} as const;

export const waiting = {
  title: "Waiting for confirmation",
  note: "What one operator moves in the panel waits until the time shown, unless another operator confirms it. If you do not expect a change, pause payouts and reverse it.",
  until: "Waits until",
  confirm: { label: "Confirm", title: "End the wait of this change" },
  task: (author: string, text: string, until: string) =>
    `After a change by ${author}, there is a wait for ${text} until ${until}.`,
} as const;
