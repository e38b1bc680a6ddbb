import type { Worker } from "@/api/types";
import { miner } from "@/lib/messages";
import { formatDuration, formatMoment } from "@/lib/time";
import { NAMES } from "@/lib/worker-order";
import { Banner } from "@/ui/banner";
import { WorkerLink } from "@/ui/pool/worker-link";
import { useNow } from "@/ui/when";

const messages = miner.alerts;
/** More would push the unpaid balance off a phone's first screen. */
const DESCRIBED_MAX = 2;
const NAMED_MAX = 8;

type Stopped = Worker & { address: string; private_name?: string | null };

/** The workers that are offline or banned, the latest to stop first. `count` includes unlisted ones. */
export function WorkerAlerts({ stopped, count }: { stopped: readonly Stopped[]; count: number }) {
  const now = useNow();
  if (count === 0) return null;
  const isDescribed = count <= DESCRIBED_MAX && count === stopped.length;
  const named = stopped
    .toSorted(
      (a, b) =>
        (b.last_share_at_ms ?? 0) - (a.last_share_at_ms ?? 0) || NAMES.compare(a.name, b.name),
    )
    .slice(0, NAMED_MAX);
  return (
    <Banner tone="bad">
      <ul className="flex flex-wrap gap-x-4 gap-y-0.5 [overflow-wrap:anywhere]">
        {!isDescribed && <li>{messages.all(count)}</li>}
        {named.map((worker) => {
          const name = worker.private_name ?? worker.name;
          return (
            <li key={`${worker.address}/${worker.name}`}>
              <WorkerLink
                address={worker.address}
                worker={worker.name}
                className="inline-block min-h-6 font-medium text-bad"
              >
                {isDescribed ? describe({ ...worker, name }, now) : name}
              </WorkerLink>
            </li>
          );
        })}
      </ul>
    </Banner>
  );
}

function describe({ name, ban, last_share_at_ms }: Worker, now_ms: number): string {
  if (ban) return messages.banned(name, formatMoment(ban.until_ms));
  if (last_share_at_ms === null) return messages.neverOnline(name);
  return messages.offline(name, formatDuration(now_ms - last_share_at_ms));
}
