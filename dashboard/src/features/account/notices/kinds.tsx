import type { NoticeKind } from "@/api/notices";
import { notices as words } from "@/lib/messages/notices";
import { SelectField } from "@/ui/field";

const LOW_WORK_LIMITS = [25, 50, 60, 70, 80, 90];
const REFUSALS_LIMITS = [1, 2, 5, 10, 25, 50];

/** A newer node may have kinds for which this page has no message. */
export const kindName = (kind: NoticeKind): string => words.kinds[kind]?.[0] ?? kind;

export const limitWords = (kind: NoticeKind, percent: number) =>
  kind === "low_work" ? words.switches.below(percent) : words.switches.above(percent);

/** The usual limits, plus any other value that was set through the API. */
export function LimitField({
  kind,
  percent,
  onChange,
}: {
  kind: NoticeKind;
  percent: number;
  onChange: (percent: number) => void;
}) {
  const usual = kind === "low_work" ? LOW_WORK_LIMITS : REFUSALS_LIMITS;
  const limits = [...new Set([...usual, percent])].sort((a, b) => a - b);
  return (
    <SelectField
      label={words.switches.limitOf(kindName(kind))}
      labelHidden
      value={percent}
      onChange={(event) => onChange(Number(event.target.value))}
    >
      {limits.map((limit) => (
        <option key={limit} value={limit}>
          {limitWords(kind, limit)}
        </option>
      ))}
    </SelectField>
  );
}
