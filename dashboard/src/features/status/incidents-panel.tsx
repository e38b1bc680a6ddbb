import { useInfiniteQuery } from "@tanstack/react-query";
import { incidentsQuery } from "@/api/queries";
import type { Incident } from "@/api/types";
import { formatAmount } from "@/lib/amount";
import { LOCALE } from "@/lib/locale";
import { status } from "@/lib/messages";
import { formatBasisPoints, formatCount } from "@/lib/number";
import { formatDuration } from "@/lib/time";
import { LoadMore } from "@/ui/load-more";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { When } from "@/ui/when";

const messages = status.incidents;

/** The incidents that the ledger has recorded, newest first. */
export function IncidentsPanel() {
  const query = useInfiniteQuery(incidentsQuery);
  return (
    <Panel title={messages.title} note={messages.note} flush>
      <Loaded query={query} skeleton={<RowsSkeleton rows={3} cells={2} />}>
        {({ pages }) => {
          const items = pages.flatMap((page) => page.items);
          if (items.length === 0 && !query.hasNextPage) {
            return <Empty title={messages.none.title}>{messages.none.text}</Empty>;
          }
          return (
            <>
              <ol className="divide-y divide-line">
                {items.map((incident) => (
                  <Row key={incident.index} incident={incident} />
                ))}
              </ol>
              <LoadMore query={query} />
            </>
          );
        }}
      </Loaded>
    </Panel>
  );
}

function Row({ incident }: { incident: Incident }) {
  const { what, payout_id, reason, settings, time_ms } = incident;
  return (
    <li className="flex flex-wrap items-baseline justify-between gap-x-4 gap-y-1 px-5 py-3">
      <span className="min-w-0">
        {messages.what[what]}
        {payout_id !== null && (
          <span className="text-muted"> · {messages.payout(formatCount(payout_id))}</span>
        )}
        {reason !== null && <span className="block text-[0.92rem] text-muted">{reason}</span>}
        {settings?.map(({ key, before, after }) => {
          const name = messages.settings[key] ?? key;
          return (
            <span key={key} className="block text-[0.92rem] text-muted">
              {before && after
                ? messages.changed(name, shown(key, before), shown(key, after))
                : name}
            </span>
          );
        })}
      </span>
      <span className="text-[0.88rem] text-muted">
        <When at_ms={time_ms} />
      </span>
    </li>
  );
}

/** The name of a setting ends in its unit. */
function shown(key: string, value: string): string {
  if (key.endsWith("_bps")) return formatBasisPoints(Number(value));
  if (key.endsWith("_atomic")) return formatAmount(value);
  if (key.endsWith("_ms")) return formatDuration(Number(value));
  if (key.endsWith("_milli")) return (Number(value) / 1_000).toLocaleString(LOCALE);
  const names = value.split(",").map((name) => messages.values[name] ?? name.toUpperCase());
  return names.join(", ");
}
