// Sort orders of a worker list.

import { LOCALE } from "./locale";
import { rejectedOf, type WorkerState } from "./worker";

export type ListedWorker = {
  name: string;
  private_name?: string | null;
  state: WorkerState;
  hashrates: { ten_minutes: number; day: number; started_ms?: number | null };
  shares: number;
  work: string;
  difficulty: string | null;
  scheme?: string | null;
  fallback_from?: string | null;
  rejects: Record<string, number>;
  last_share_at_ms: number | null;
};

export type SortKey = "name" | "state" | "rate" | "day" | "rejected" | "last";
export type Order = { key: SortKey; isDescending: boolean };

/** Workers that need attention come first. */
const STATES: readonly WorkerState[] = ["offline", "banned", "low", "ok"];

const VALUES: Record<Exclude<SortKey, "name">, (worker: ListedWorker) => number> = {
  state: ({ state }) => STATES.indexOf(state),
  rate: ({ hashrates }) => hashrates.ten_minutes,
  day: ({ hashrates }) => hashrates.day,
  rejected: ({ shares, rejects }) => rejectedOf(shares, rejects).part,
  last: ({ last_share_at_ms }) => last_share_at_ms ?? 0,
};

/** rig2 comes before rig10. */
export const NAMES = new Intl.Collator(LOCALE, { numeric: true });

/** The order after a click on a column: reversed if it is the same column, otherwise its default. */
export function nextOrder(order: Order, key: SortKey): Order {
  if (order.key === key) return { key, isDescending: !order.isDescending };
  return { key, isDescending: key !== "name" && key !== "state" };
}

/** Workers with equal values are ordered by name. */
export function sortWorkers<T extends ListedWorker>(workers: readonly T[], order: Order): T[] {
  const { key, isDescending } = order;
  const byName = (a: T, b: T) => NAMES.compare(a.private_name ?? a.name, b.private_name ?? b.name);
  const compare = key === "name" ? byName : (a: T, b: T) => VALUES[key](a) - VALUES[key](b);
  return workers.toSorted((a, b) => (isDescending ? compare(b, a) : compare(a, b)) || byName(a, b));
}
