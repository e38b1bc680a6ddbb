// The pages of income as one row per day, and as CSV.

import { type Schemas, useIncome } from "@/api/panel";
import { coin } from "@/lib/coin";
import { income as messages } from "@/lib/messages/panel-finance";
import { SPAN } from "@/lib/time";
import { useOperator } from "./change";
import { fixed } from "./units";

export type Amounts = Record<keyof typeof messages.columns, bigint>;
export type Day = Amounts & { day: number };
export const COLUMNS = Object.keys(messages.columns) as (keyof Amounts)[];

/** The income of the last `count` days, including today. */
export function useDays(count: number, coinName?: string) {
  const today = Math.floor(useOperator().now_ms / SPAN.DAY);
  const first = Math.max(0, today - count + 1);
  const query = useIncome(first * SPAN.DAY, coinName);
  return { ...query, data: query.data && daysOf(query.data, first, today) };
}

export function total(rows: readonly Record<keyof Amounts, string | bigint>[]): Amounts {
  const sum = (key: keyof Amounts) => rows.reduce((all, row) => all + BigInt(row[key]), 0n);
  return Object.fromEntries(COLUMNS.map((key) => [key, sum(key)])) as Amounts;
}

/** Every day from `first` to `last` or to the newest part, including days without income. */
export function daysOf(parts: Schemas["IncomeDay"][], first: number, last: number): Day[] {
  const length = Math.max(last, parts.at(-1)?.day ?? last) - first + 1;
  return Array.from({ length }, (_, offset) => {
    const day = first + offset;
    return { day, ...total(parts.filter((part) => part.day === day)) };
  });
}

/** Without the days before the first income, which would fill a new pool's chart. A week stays. */
export function drawnDays(days: Day[]): Day[] {
  const first = days.findIndex((day) => day.net_atomic !== 0n);
  return days.slice(Math.max(0, Math.min(first, days.length - 7)));
}

export const isoDate = (day: number) => new Date(day * SPAN.DAY).toISOString().slice(0, 10);

export function csvOf(days: Day[]): string {
  const head = [
    "date",
    ...COLUMNS.map((key) => key.replace("_atomic", `_${coin.symbol.toLowerCase()}`)),
  ];
  const rows = days.map((row) => [isoDate(row.day), ...COLUMNS.map((key) => decimal(row[key]))]);
  return [head, ...rows].map((cells) => `${cells.join(",")}\r\n`).join("");
}

function decimal(atomic: bigint): string {
  return atomic < 0n ? `-${decimal(-atomic)}` : fixed(atomic, coin.decimals);
}
