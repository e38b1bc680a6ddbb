import type { Earnings } from "@/api/groups";
import { formatAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { LOCALE } from "@/lib/locale";
import { groups } from "@/lib/messages/groups";
import { Loaded, type Loading, Panel } from "@/ui/panel";

const words = groups.earnings;
const DAY = new Intl.DateTimeFormat(LOCALE, {
  weekday: "short",
  day: "numeric",
  month: "short",
  timeZone: "UTC",
});

/** Earnings by day, of a group or of a whole account. */
export function EarningsPanel({ query, note }: { query: Loading<Earnings>; note: string }) {
  return (
    <Panel title={words.title} note={note}>
      <Loaded query={query} skeleton={<span className="skeleton h-20 w-full" />}>
        {({ items, is_shortened }) => {
          const oldest = items.findLastIndex(
            (day) => day.work !== "0" || day.earned_atomic !== "0",
          );
          const days = items.slice(0, oldest + 1);
          const sum = days.reduce((all, day) => all + BigInt(day.earned_atomic), 0n);
          return (
            <>
              <dl className="divide-y divide-line">
                {days.map((day, back) => (
                  <Line
                    key={day.start_ms}
                    name={back === 0 ? words.today : DAY.format(day.start_ms)}
                    atomic={day.earned_atomic}
                  />
                ))}
                {days.length > 1 && <Line name={words.sum} atomic={sum} />}
              </dl>
              {is_shortened && <p className="mt-2 text-sm text-warn">{words.shortened}</p>}
              {!is_shortened && days.length === 0 && <p className="text-muted">{words.none}</p>}
            </>
          );
        }}
      </Loaded>
    </Panel>
  );
}

function Line({ name, atomic }: { name: string; atomic: string | bigint }) {
  return (
    <div className="flex justify-between gap-4 py-1.5 last:font-semibold">
      <dt>{name}</dt>
      <dd>{`${formatAmount(atomic, { digits: 4 })} ${coin.symbol}`}</dd>
    </div>
  );
}
