import { Link } from "@tanstack/react-router";
import type { Worker } from "@/api/types";
import { miner } from "@/lib/messages";
import { formatDuration, formatMoment } from "@/lib/time";
import { Banner } from "@/ui/banner";
import { useNow } from "@/ui/when";

const messages = miner.alerts;
/** More would push the unpaid balance off a phone's first screen. */
const NAMED_MAX = 2;

/**
 * The workers that are offline or banned, the latest to stop first. `unlisted` counts those on
 * pages of the worker list that are not loaded.
 */
export function WorkerAlerts({
  address,
  stopped,
  unlisted,
}: {
  address: string;
  stopped: readonly Worker[];
  unlisted: number;
}) {
  const now = useNow();
  const named = stopped
    .toSorted((a, b) => (b.last_share_at_ms ?? 0) - (a.last_share_at_ms ?? 0))
    .slice(0, NAMED_MAX);
  const all = stopped.length + unlisted;
  if (all === 0) return null;
  return (
    <Banner tone="bad">
      <ul className="flex flex-wrap gap-x-6 gap-y-0.5 [overflow-wrap:anywhere]">
        {named.map((worker) => (
          <li key={worker.name}>
            <Link
              to="/miner/$address/$worker"
              params={{ address, worker: worker.name }}
              className="font-medium text-bad hover:underline"
            >
              {describe(worker, now)}
            </Link>
          </li>
        ))}
        {all > named.length && <li>{messages.all(all)}</li>}
      </ul>
    </Banner>
  );
}

function describe({ name, ban, last_share_at_ms }: Worker, now_ms: number): string {
  if (ban) return messages.banned(name, formatMoment(ban.until_ms));
  if (last_share_at_ms === null) return messages.neverOnline(name);
  return messages.offline(name, formatDuration(now_ms - last_share_at_ms));
}
