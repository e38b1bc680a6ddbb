// Describes the bonus rules, omitting conditions that are zero.

import { formatAmount } from "./amount";
import { bonus as messages } from "./messages/incentives";
import { formatBasisPoints } from "./number";

type Terms = {
  period: keyof typeof messages.when;
  mark_bps: number;
  days_min: number;
  fee_part_bps: number;
  pot_min_atomic: string;
};

export function describeBonus(terms: Terms): string {
  const { period, mark_bps, days_min, fee_part_bps, pot_min_atomic } = terms;
  const sentences = [
    messages.when[period],
    mark_bps > 0 && messages.mark(formatBasisPoints(mark_bps)),
    days_min > 0 && messages.days(days_min),
    messages.excluded,
    fee_part_bps > 0 ? messages.filled(formatBasisPoints(fee_part_bps)) : messages.filledByOperator,
    pot_min_atomic !== "0" && messages.minimum(formatAmount(pot_min_atomic)),
  ];
  return sentences.filter(Boolean).join(" ");
}
