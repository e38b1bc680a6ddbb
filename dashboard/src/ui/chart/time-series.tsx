import { ChartLine, Table2 } from "lucide-react";
import { lazy, Suspense, useId, useState } from "react";
import { charts } from "@/lib/messages";
import { formatCount } from "@/lib/number";
import { preloadable } from "@/lib/preload";
import { formatMoment } from "@/lib/time";
import { Button } from "../button";
import { ChartBoundary, ChartNote } from "./boundary";
import type { ChartData, Line, Marker } from "./types";

// The plotting library is a third of all code, and no page needs it before its data.
const Plot = lazy(preloadable(() => import("./plot")));

const TABLE_ROWS_MAX = 200;

/**
 * A time-series chart with a summary for screen readers and a table view, which fills a flex
 * column. `empty` replaces it while there are too few points to draw.
 */
export function TimeSeries({
  data,
  summary,
  empty,
}: {
  data: ChartData;
  summary: string;
  empty: string;
}) {
  const [isTable, setTable] = useState(false);
  const summaryId = useId();
  const drawn = stretched(data);
  const isEmpty = drawn.times.length < 2;
  return (
    <figure aria-labelledby={summaryId} className="m-0 flex flex-1 flex-col">
      <div className="relative flex-1 *:absolute *:inset-0">
        {isTable ? (
          <SeriesTable data={data} />
        ) : isEmpty ? (
          <ChartNote>{empty}</ChartNote>
        ) : (
          <ChartBoundary data={data}>
            <Suspense fallback={<span className="skeleton" />}>
              <Plot data={drawn} />
            </Suspense>
          </ChartBoundary>
        )}
      </div>
      <figcaption className="mt-1 flex min-h-10 items-center justify-end">
        <span id={summaryId} className="sr-only">
          {summary}
        </span>
        <span className="flex items-center gap-3">
          <span className="flex flex-wrap gap-x-3">
            <Legend markers={data.markers} />
          </span>
          <Button
            kind="quiet"
            className="min-h-8 shrink-0 px-2"
            onClick={() => setTable(!isTable)}
            disabled={isEmpty}
          >
            {isTable ? <ChartLine size={15} aria-hidden /> : <Table2 size={15} aria-hidden />}
            {isTable ? charts.asChart : charts.asTable}
          </Button>
        </span>
      </figcaption>
    </figure>
  );
}

/** A single interval is drawn as its value from its start to its end. */
function stretched(data: ChartData): ChartData {
  const [middle] = data.times;
  const [start] = data.starts ?? [];
  if (data.times.length > 1 || middle === undefined || start === undefined) return data;
  const twice = (line: Line) => ({ ...line, values: [...line.values, ...line.values] });
  return {
    ...data,
    times: [start, 2 * middle - start],
    lines: data.lines.map(twice),
    counts: (data.counts ?? []).map(twice),
  };
}

export function ChartSkeleton() {
  return <span className="skeleton h-70 w-full max-sm:h-60" />;
}

const SYMBOLS = {
  block: "h-2 w-0.5 bg-muted",
  payout: "size-2 rotate-45 border-[1.5px] border-muted",
};

function Legend({ markers = [] }: { markers: Marker[] | undefined }) {
  return (["block", "payout"] as const).map((kind) => {
    const shown = markers.filter((marker) => marker.kind === kind);
    if (shown.length === 0) return null;
    const total = shown.reduce((sum, { count }) => sum + count, 0);
    const name = kind === "block" ? charts.blocksFound(formatCount(total)) : charts.payout;
    return (
      <span key={kind} className="flex items-center gap-1.5 text-[0.8rem] leading-tight text-muted">
        <span aria-hidden className={`shrink-0 ${SYMBOLS[kind]}`} />
        {shown.find(({ legend }) => legend)?.legend ?? name}
      </span>
    );
  });
}

function SeriesTable({ data }: { data: ChartData }) {
  const { times, starts, step_ms } = data;
  const lines = [...data.lines, ...(data.counts ?? [])];
  const rows = times
    .map((time, index) => ({ time, index }))
    .slice(-TABLE_ROWS_MAX)
    .reverse();
  return (
    <section
      tabIndex={0}
      aria-label={charts.asTable}
      className="overflow-y-auto rounded-lg border border-line"
    >
      <table className="table">
        <thead className="sticky top-0 bg-surface">
          <tr>
            <th scope="col">{charts.time}</th>
            {lines.map((line) => (
              <th key={line.name} scope="col" data-align="right">
                {line.name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ time, index }) => (
            <tr key={time}>
              <td data-label={charts.time}>
                {formatMoment(starts?.[index] ?? time - step_ms / 2)}
              </td>
              {lines.map((line) => {
                const value = line.values[index];
                return (
                  <td key={line.name} data-label={line.name} data-align="right">
                    {value === null || value === undefined ? "–" : line.format(value)}
                  </td>
                );
              })}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
