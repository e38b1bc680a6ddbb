import type { Earnings } from "@/api/groups";
import { charts } from "@/lib/messages";
import { groups } from "@/lib/messages/groups";
import { SPAN } from "@/lib/time";
import { DailyBars } from "@/ui/chart/daily-bars";
import { DailyList } from "@/ui/chart/daily-list";
import { Disclosure } from "@/ui/disclosure";
import { Loaded, type Loading, Panel } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";

const messages = groups.earnings;

/** Earnings by day, of a group or of a whole account. */
export function EarningsPanel({ query, note }: { query: Loading<Earnings>; note: string }) {
  return (
    <Panel title={messages.title} note={note}>
      <Loaded query={query} skeleton={<span className="skeleton h-63 w-full" />}>
        {({ items, is_shortened }) => {
          const days = items.toReversed().map(({ start_ms, earned_atomic }) => ({
            day: Math.floor(start_ms / SPAN.DAY),
            amount: BigInt(earned_atomic),
          }));
          return (
            <>
              <DailyBars days={days} label={messages.title} empty={messages.none} />
              <p className="mt-2 flex justify-between gap-4 font-medium">
                {messages.sum}
                <Amount atomic={days.reduce((sum, { amount }) => sum + amount, 0n)} />
              </p>
              {days.some(({ amount }) => amount !== 0n) && (
                <Disclosure title={charts.asTable} className="-mb-2">
                  <DailyList days={days} />
                </Disclosure>
              )}
              {is_shortened && <p className="mt-2 text-sm text-warn">{messages.shortened}</p>}
            </>
          );
        }}
      </Loaded>
    </Panel>
  );
}
