import type { PastBonus } from "@/api/incentives";
import { formatAmount } from "@/lib/amount";
import { bonus as messages } from "@/lib/messages/incentives";
import { formatExactly } from "@/lib/number";
import { Amount } from "../pool/amount";
import type { ColumnOf } from "../rows";

/** One address's part of a bonus, with every digit that it was computed from. */
export const PART_COLUMNS: ColumnOf<{ bonus: PastBonus; work: string; amount_atomic: string }>[] = [
  {
    name: messages.computation,
    isNumber: true,
    cell: ({ bonus, work }) =>
      `${formatAmount(bonus.pot_atomic)} × ${formatExactly(work)} / ${formatExactly(bonus.shared_work)}`,
  },
  { name: messages.amount, isNumber: true, cell: (part) => <Amount atomic={part.amount_atomic} /> },
];
