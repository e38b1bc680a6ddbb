export type Marker = {
  at_ms: number;
  kind: "block" | "payout";
  /** The number of events that it stands for. */
  count: number;
  label: string;
  /** Replaces the legend's name for its kind while this marker is in the chart. */
  legend?: string | undefined;
};

export type Line = {
  name: string;
  /** One value for each time; null where there is none. */
  values: (number | null)[];
  format: (value: number) => string;
};

export type ChartData = {
  /** In milliseconds, ascending. */
  times: number[];
  /** The start of the interval of which each time is the middle, if they differ in length. */
  starts?: number[];
  lines: Line[];
  /** Shown beside the lines in the tooltip and the table, and not drawn. */
  counts?: Line[];
  markers?: Marker[];
  /** Length of a step, in milliseconds. */
  step_ms: number;
};
