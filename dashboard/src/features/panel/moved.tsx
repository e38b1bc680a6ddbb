// The funds in a payment that a single operator has moved to its recipients.

import type { Schemas } from "@/api/panel";
import { formatAmount } from "@/lib/amount";
import { payouts as messages, money } from "@/lib/messages/panel";
import { Warning } from "@/ui/form";

export type Moves = readonly Schemas["MovedFunds"][];

export const movedTotal = (moves: Moves) =>
  moves.reduce((sum, { amount_atomic }) => sum + BigInt(amount_atomic), 0n);

/** Shows full addresses, because an attacker can imitate both ends of one. */
export function MovedFunds({ moves = [] }: { moves: Moves | undefined }) {
  if (moves.length === 0) return null;
  return (
    <Warning>
      {moves.length > 1 && (
        <b className="font-semibold">{messages.movedTotal(formatAmount(movedTotal(moves)))}</b>
      )}
      {moves.map(describe).map((line) => (
        <span key={line} className="block [overflow-wrap:anywhere]">
          {line}
        </span>
      ))}
    </Warning>
  );
}

function describe({ address, amount_atomic, author, from_account, from_address }: Moves[number]) {
  const amount = formatAmount(amount_atomic);
  if (!author || !from_account) return messages.movedIndirectly(amount, address);
  const names: Record<string, string> = money.accounts;
  const from = from_address ?? `“${names[from_account] ?? from_account}”`;
  return messages.movedBy(amount, author, from, address);
}
