import { useEffect, useState } from "react";
import { poolNow } from "@/lib/clock";
import { formatAbsolute, formatDuration, formatMoment, formatRelative } from "@/lib/time";

const TICK_MS = 1_000;
const listeners = new Set<() => void>();
let timer: ReturnType<typeof setInterval> | undefined;

/** Now, by the pool's clock; one timer serves the whole page. */
export function useNow(): number {
  const [now, setNow] = useState(poolNow);
  useEffect(() => {
    const tick = () => setNow(poolNow());
    listeners.add(tick);
    timer ??= setInterval(() => {
      for (const listener of listeners) listener();
    }, TICK_MS);
    return () => {
      listeners.delete(tick);
      if (listeners.size === 0) {
        clearInterval(timer);
        timer = undefined;
      }
    };
  }, []);
  return now;
}

/** A relative time, with the absolute time on demand and in machine-readable form. */
export function When({ at_ms }: { at_ms: number | null | undefined }) {
  const now = useNow();
  if (at_ms === null || at_ms === undefined) return <>–</>;
  return (
    <time
      dateTime={new Date(at_ms).toISOString()}
      title={formatAbsolute(at_ms)}
      className="sm:whitespace-nowrap"
    >
      {/* A time just ahead of the last tick is shown as "now", not as in the future. */}
      {formatRelative(at_ms, at_ms > now && at_ms < now + 2_000 ? at_ms : now)}
    </time>
  );
}

/** A date and time, for records of money, which people compare with their wallets. */
export function Moment({ at_ms }: { at_ms: number }) {
  return (
    <time
      dateTime={new Date(at_ms).toISOString()}
      title={formatAbsolute(at_ms)}
      className="text-left md:whitespace-nowrap"
    >
      {formatMoment(at_ms)}
    </time>
  );
}

/** The time elapsed since `at_ms`. */
export function Since({ at_ms }: { at_ms: number | null | undefined }) {
  const now = useNow();
  if (at_ms === null || at_ms === undefined) return <>–</>;
  return (
    <time dateTime={new Date(at_ms).toISOString()} title={formatAbsolute(at_ms)}>
      {formatDuration(now - at_ms)}
    </time>
  );
}
