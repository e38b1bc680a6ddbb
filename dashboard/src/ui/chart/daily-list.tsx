import { formatDay } from "@/lib/time";
import { Breakdown } from "../figure-card";
import { Amount } from "../pool/amount";
import type { DailyAmount } from "./daily-bars";

/** The exact amounts behind daily bars, newest first, without the empty days. */
export function DailyList({ days }: { days: readonly DailyAmount[] }) {
  const rows = days
    .filter(({ amount }) => amount !== 0n)
    .map(({ day, amount }) => ({ label: formatDay(day), value: <Amount atomic={amount} /> }));
  return rows.length > 0 && <Breakdown rows={rows.reverse()} />;
}
