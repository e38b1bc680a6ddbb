// Describes the bonus rules, omitting conditions that are zero.

import { formatAmount } from "./amount";
import { bonus as words } from "./messages/incentives";
import { formatBasisPoints } from "./number";

type Terms = {
  period: keyof typeof words.when;
  mark_bps: number;
  days_min: number;
  fee_part_bps: number;
  pot_min_atomic: string;
};

export function describeBonus(terms: Terms): string {
  const { period, mark_bps, days_min, fee_part_bps, pot_min_atomic } = terms;
  const sentences = [
    words.when[period],
    mark_bps > 0 && words.mark(formatBasisPoints(mark_bps)),
    days_min > 0 && words.days(days_min),
    words.excluded,
    fee_part_bps > 0 ? words.filled(formatBasisPoints(fee_part_bps)) : words.filledByOperator,
    pot_min_atomic !== "0" && words.minimum(formatAmount(pot_min_atomic)),
  ];
  return sentences.filter(Boolean).join(" ");
}
