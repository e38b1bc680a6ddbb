// Spans of work as points of a chart.

import { toNumber } from "./number";

export type Span = {
  start_ms: number;
  shares: number;
  work: string;
  rejects: Record<string, number>;
};
export type RatePoints = {
  /** Middle of each span, in milliseconds. */
  times: number[];
  /** Start of each span, which for the first may be the time at which mining began. */
  starts: number[];
  /** Hashes per second. */
  rates: number[];
  shares: number[];
  rejects: number[];
  /** Length of a span, in milliseconds. */
  step_ms: number;
};

/** A span that has barely begun has too little data, and would show as a drop. */
const BEGUN_PART = 0.3;

/** As in the pool's own estimates, a few first shares count as the work of a minute. */
const MEASURED_MIN_MS = 60_000;

type Interval = { from_ms: number; to_ms: number; work: number; shares: number; rejects: number };

/**
 * The rate of each span from the first with work until now. The API omits empty spans, which become
 * zero. The current span uses its elapsed time, and the first starts at `first_share_ms`.
 */
export function rates(
  items: readonly Span[],
  step_ms: number,
  now_ms: number,
  first_share_ms: number | null = null,
): RatePoints {
  const intervals = intervalsOf(items, step_ms, now_ms, first_share_ms);
  const lengthOf = ({ from_ms, to_ms }: Interval) => to_ms - from_ms;
  const isShort = (interval: Interval) => lengthOf(interval) < BEGUN_PART * step_ms;
  const [first, second] = intervals;
  if (first && second && first_share_ms !== null) {
    // A new series has no work to spare, so a short interval joins its neighbour.
    if (isShort(first) || isShort(second)) intervals.splice(0, 2, merged(first, second));
  }
  const last = intervals.at(-1);
  if (last && intervals.length > 1 && isShort(last)) intervals.pop();
  return {
    times: intervals.map(({ from_ms, to_ms }) => (from_ms + to_ms) / 2),
    starts: intervals.map(({ from_ms }) => from_ms),
    rates: intervals.map((each) => (each.work * 1000) / Math.max(lengthOf(each), MEASURED_MIN_MS)),
    shares: intervals.map(({ shares }) => shares),
    rejects: intervals.map(({ rejects }) => rejects),
    step_ms,
  };
}

function intervalsOf(
  items: readonly Span[],
  step_ms: number,
  now_ms: number,
  first_share_ms: number | null,
): Interval[] {
  const [first] = items;
  if (first === undefined) return [];
  const began_ms = first_share_ms ?? first.start_ms;
  // The browser's clock may be behind the ledger's.
  const end_ms = Math.max(now_ms, began_ms + 1_000);
  const byStart = new Map(items.map((span) => [span.start_ms, span]));
  const intervals: Interval[] = [];
  for (let start = first.start_ms; start < end_ms; start += step_ms) {
    const span = byStart.get(start);
    intervals.push({
      from_ms: Math.max(start, began_ms),
      to_ms: Math.min(start + step_ms, end_ms),
      work: toNumber(span?.work) ?? 0,
      shares: span?.shares ?? 0,
      rejects: Object.values(span?.rejects ?? {}).reduce((sum, count) => sum + count, 0),
    });
  }
  return intervals;
}

function merged(earlier: Interval, later: Interval): Interval {
  return {
    from_ms: earlier.from_ms,
    to_ms: later.to_ms,
    work: earlier.work + later.work,
    shares: earlier.shares + later.shares,
    rejects: earlier.rejects + later.rejects,
  };
}
