import { poolNow } from "@/lib/clock";
import { charts } from "@/lib/messages";
import { formatCount, formatHashrate } from "@/lib/number";
import { type RatePoints, rates, type Span } from "@/lib/series";
import { formatDuration } from "@/lib/time";
import { RangeButtons } from "../chart/range";
import { CHART_SPACE, ChartSkeleton, TimeSeries } from "../chart/time-series";
import type { Marker } from "../chart/types";
import { Loaded, type Loading, Panel } from "../panel";

type Series = {
  items: readonly Span[];
  step_ms: number;
  /** When mining began, if that was during the first span. */
  first_share_ms?: number | null;
};

/** A hashrate chart with its range buttons. It keeps its height while it loads and if it fails. */
export function RatePanel({
  title,
  note,
  query,
  markers = [],
}: {
  title: string;
  note?: string;
  query: Loading<Series> & { dataUpdatedAt?: number };
  markers?: readonly Marker[];
}) {
  return (
    <Panel title={title} note={note} actions={<RangeButtons />}>
      <div style={{ minHeight: `calc(${CHART_SPACE}px + 3rem)` }}>
        <Loaded query={query} skeleton={<ChartSkeleton />}>
          {(series) => (
            <RateChart {...series} markers={markers} loadedAt_ms={query.dataUpdatedAt} />
          )}
        </Loaded>
      </div>
    </Panel>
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
  const [from = 0] = points.times;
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
        markers: markers.filter((marker) => marker.at_ms >= from - step_ms),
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
