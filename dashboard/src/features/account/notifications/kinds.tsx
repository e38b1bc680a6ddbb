import type { NoticeKind } from "@/api/notifications";
import { notices as messages } from "@/lib/messages/notifications";
import { SelectField } from "@/ui/field";

const LOW_WORK_LIMITS = [25, 50, 60, 70, 80, 90];
const REJECTION_LIMITS = [1, 2, 5, 10, 25, 50];

/** A newer node may have kinds for which this page has no message. */
export const kindName = (kind: NoticeKind): string => messages.kinds[kind]?.[0] ?? kind;

export const limitLabel = (kind: NoticeKind, percent: number) =>
  kind === "low_work" ? messages.switches.below(percent) : messages.switches.above(percent);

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
  const usual = kind === "low_work" ? LOW_WORK_LIMITS : REJECTION_LIMITS;
  const limits = [...new Set([...usual, percent])].sort((a, b) => a - b);
  return (
    <SelectField
      label={messages.switches.limitOf(kindName(kind))}
      labelHidden
      value={percent}
      onChange={(event) => onChange(Number(event.target.value))}
    >
      {limits.map((limit) => (
        <option key={limit} value={limit}>
          {limitLabel(kind, limit)}
        </option>
      ))}
    </SelectField>
  );
}
