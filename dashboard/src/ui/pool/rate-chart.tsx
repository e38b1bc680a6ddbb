import { poolNow } from "@/lib/clock";
import { charts } from "@/lib/messages";
import { formatCount, formatHashrate } from "@/lib/number";
import { type RatePoints, rates, type Span } from "@/lib/series";
import { formatDuration } from "@/lib/time";
import { ChartBoundary } from "../chart/boundary";
import { RangeButtons } from "../chart/range";
import { ChartSkeleton, TimeSeries } from "../chart/time-series";
import type { Marker } from "../chart/types";
import { Loaded, type Loading, Panel } from "../panel";

type Series = {
  items: readonly Span[];
  step_ms: number;
  /** When mining began, if that was during the first span. */
  first_share_ms?: number | null;
};

type Props = { query: Loading<Series>; markers?: readonly Marker[] };

/** A hashrate chart with its title and range buttons. */
export function RatePanel({ title, note, ...chart }: Props & { title: string; note?: string }) {
  return (
    <Panel title={title} note={note} actions={<RangeButtons />}>
      <LoadedRateChart {...chart} />
    </Panel>
  );
}

/** It keeps its height while it loads and if it fails, and grows to fill a flex column. */
export function LoadedRateChart({ query, markers = [] }: Props) {
  return (
    <div className="flex min-h-82 flex-1 flex-col max-sm:min-h-72">
      <Loaded query={query} skeleton={<ChartSkeleton />}>
        {(series) => (
          <ChartBoundary data={series}>
            <RateChart {...series} markers={markers} loadedAt_ms={query.dataUpdatedAt} />
          </ChartBoundary>
        )}
      </Loaded>
    </div>
  );
}

/** Hashrate over time, with markers for events. */
export function RateChart({
  items,
  step_ms,
  first_share_ms = null,
  markers,
  loadedAt_ms,
}: Series & { markers: readonly Marker[]; loadedAt_ms?: number | undefined }) {
  // The time since the series was loaded has no data yet, and would show as a drop.
  const age_ms = loadedAt_ms ? Date.now() - loadedAt_ms : 0;
  const points = rates(items, step_ms, poolNow() - age_ms, first_share_ms);
  const [first = 0] = points.times;
  const last = points.times.at(-1) ?? 0;
  // The line runs from the middle of the first interval to the middle of the last.
  const shown = markers
    .filter(({ at_ms }) => at_ms >= (items[0]?.start_ms ?? Number.POSITIVE_INFINITY))
    .map((marker) => ({ ...marker, at_ms: Math.min(Math.max(marker.at_ms, first), last) }));
  const lines = [
    {
      name: charts.hashrate,
      values: points.rates,
      format: (value: number) => formatHashrate(value),
    },
  ];
  const counts = [
    { name: charts.shares, values: points.shares, format: (value: number) => formatCount(value) },
    { name: charts.refused, values: points.rejects, format: (value: number) => formatCount(value) },
  ];
  return (
    <TimeSeries
      data={{
        times: points.times,
        starts: points.starts,
        step_ms,
        lines,
        counts,
        markers: shown,
      }}
      summary={summaryOf(points)}
      empty={charts.none}
    />
  );
}

function summaryOf({ rates: values, times, starts }: RatePoints): string {
  if (values.length === 0) return "";
  const lengths_ms = times.map((middle, index) => 2 * (middle - (starts[index] ?? middle)));
  const length_ms = lengths_ms.reduce((sum, each) => sum + each, 0);
  const work = values.reduce((sum, value, index) => sum + value * (lengths_ms[index] ?? 0), 0);
  const [mean, span] = [formatHashrate(work / length_ms), formatDuration(length_ms)];
  if (values.length === 1) return charts.average(mean, span);
  return charts.summary(
    formatHashrate(Math.min(...values)),
    formatHashrate(Math.max(...values)),
    mean,
    span,
  );
}
