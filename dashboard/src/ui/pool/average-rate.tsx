import { workerStates as messages } from "@/lib/messages/workers";
import { formatHashrate } from "@/lib/number";
import { SPAN } from "@/lib/time";
import type { ListedWorker } from "@/lib/worker-order";
import { useNow } from "../when";

const LENGTHS_MS = { hour: SPAN.HOUR, day: SPAN.DAY };

/** An average hashrate, unless its period reaches back to before mining began. */
export function AverageRate<Period extends keyof typeof LENGTHS_MS>({
  hashrates,
  period,
}: {
  hashrates: Record<Period, number> & Pick<ListedWorker["hashrates"], "started_ms">;
  period: Period;
}) {
  const isWarmingUp = useNow() - (hashrates.started_ms ?? 0) < LENGTHS_MS[period];
  if (isWarmingUp) return <span className="font-normal text-muted">{messages.warmingUp}</span>;
  return formatHashrate(hashrates[period]);
}
