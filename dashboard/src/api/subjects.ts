// What changes the data of a query. Every query declares it in `changesWith`, and is fetched again
// when the stream reports such a change. app/traffic.test.tsx checks the resulting daily traffic.

import type { DefaultError, Query, QueryClient, QueryKey } from "@tanstack/react-query";
import { poolNow } from "@/lib/clock";
import { SPAN } from "@/lib/time";
import type { components } from "./schema";

export type Subject =
  /** Those that the stream names. */
  | components["schemas"]["Subject"]
  /** Those that follow from its other events: of the pool, and of a watched miner. */
  | ("blocks" | "payouts" | "funds" | "earnings" | "payments")
  /** Time itself: hashrates and the states of workers, and the ten-minute steps of a chart. */
  | ("averages" | "history");

/**
 * `events`: events carry the data itself. `polling`: no event can announce it, so the query has a
 * `refetchInterval` of seconds. `nothing`: it is constant, or it describes one moment.
 */
export type ChangesWith = readonly [Subject, ...Subject[]] | "events" | "polling" | "nothing";

declare module "@tanstack/query-core" {
  // A declaration merges only if it repeats the library's type parameters.
  interface QueryOptions<
    TQueryFnData = unknown,
    TError = DefaultError,
    TData = TQueryFnData,
    TQueryKey extends QueryKey = QueryKey,
    TPageParam = never,
  > {
    changesWith: ChangesWith;
  }
}

/** How many rounds of requests a frequent subject may cause at once. It gains one a minute. */
type Allowance = "mining" | "own";
const ALLOWANCES: Record<Subject, Allowance | null> = {
  account: "own",
  averages: null,
  blocks: "mining",
  branding: null,
  coins: null,
  connect: null,
  earnings: "mining",
  funds: "mining",
  history: null,
  incidents: null,
  miner: "own",
  network: "mining",
  payments: null,
  payouts: "mining",
  settings: null,
};
/** In a busy pool, every visit spends its first rounds of `mining` at once. */
const FIRST_ROUNDS = { mining: 3, own: 20 };
const ROUNDS_MAX = 20;

/** Gathers the events of one change. */
const GATHER_MS = 100;
/** The pages of a dead node reach the next one together, so each refetches at a random time. */
const RECONNECT_SPREAD_MS = 10_000;
const STEP_MS = 10 * SPAN.MINUTE;
/** Without an allowance, a longer list is refetched less often. A history's rows are larger. */
const ROWS_PER_MINUTE = { list: 25, history: 10 };
const MINUTES_MAX = 10;

/** Refetches the queries of one cache. */
export class Refresher {
  /** The time over which the node's pages spread their requests. */
  spread_ms = 0;
  private readonly rounds = { ...FIRST_ROUNDS };
  /** The subjects of the next round, or everything. */
  private next: Set<Subject> | "all" = new Set();
  private timer: ReturnType<typeof setTimeout> | undefined;
  /** Subjects whose allowance is spent, and the queries that then wait for their minute. */
  private readonly deferred = new Set<Subject>();
  private readonly waiting = new WeakSet<Query>();
  private minutes = 0;
  private step = currentStep();

  constructor(private readonly queryClient: QueryClient) {}

  note(...subjects: Subject[]): void {
    const { next } = this;
    if (next === "all") return;
    for (const subject of subjects) {
      const allowance = ALLOWANCES[subject];
      if (allowance && ![...next].some((other) => ALLOWANCES[other] === allowance)) {
        if (this.rounds[allowance] === 0) {
          this.deferred.add(subject);
          continue;
        }
        this.rounds[allowance] -= 1;
      }
      next.add(subject);
    }
    if (next.size > 0) this.timer ??= this.schedule(GATHER_MS + Math.random() * this.spread_ms);
  }

  /** Events may have been missed. */
  noteAll(): void {
    void this.queryClient.invalidateQueries({ predicate: canChange, refetchType: "none" });
    this.next = "all";
    clearTimeout(this.timer);
    this.timer = this.schedule(Math.random() * RECONNECT_SPREAD_MS);
  }

  refetchAll(): void {
    this.refetch(canChange);
  }

  /** Call once a minute. It also repeats the requests that have failed. */
  passMinute(): void {
    const due = new Set<Subject>(["averages", ...this.deferred]);
    for (const allowance of ["mining", "own"] as const) {
      if ([...due].some((subject) => ALLOWANCES[subject] === allowance)) continue;
      this.rounds[allowance] = Math.min(this.rounds[allowance] + 1, ROUNDS_MAX);
    }
    const isNewStep = this.step !== currentStep();
    this.step = currentStep();
    this.minutes += 1;
    this.deferred.clear();
    this.refetch((query) => {
      if (query.state.status === "error") return canChange(query);
      if (subjectsOf(query).includes("history")) return isNewStep;
      if (subjectsOf(query).some((subject) => due.has(subject))) this.waiting.add(query);
      return this.minutes % minutesOf(query) === 0 && this.waiting.delete(query);
    });
  }

  stop(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    this.next = new Set();
  }

  private schedule(after_ms: number) {
    return setTimeout(() => {
      const { next } = this;
      this.stop();
      if (next === "all") this.refetchAll();
      else this.refetch((query) => subjectsOf(query).some((subject) => next.has(subject)));
    }, after_ms);
  }

  private refetch(isChanged: (query: Query) => boolean): void {
    const changed = this.queryClient.getQueryCache().findAll({ predicate: isChanged });
    const invalidate = (queries: Query[]) =>
      void this.queryClient.invalidateQueries({ predicate: (query) => queries.includes(query) });
    const isFetching = ({ state }: Query) => state.fetchStatus === "fetching";
    // A response that is on its way may be older than the change.
    for (const query of changed.filter(isFetching)) {
      const again = () => invalidate([query]);
      void query.promise?.then(again, again);
    }
    invalidate(changed.filter((query) => !isFetching(query)));
  }
}

const currentStep = () => Math.floor(poolNow() / STEP_MS);

export const canChange = ({ options }: Query) => options.changesWith !== "nothing";

function subjectsOf({ options: { changesWith } }: Query): readonly Subject[] {
  return typeof changesWith === "object" ? changesWith : [];
}

function minutesOf({ state }: Query): number {
  const { pages = [] } = (state.data ?? {}) as { pages?: { items?: unknown[] }[] };
  const rows = pages.reduce((sum, page) => sum + (page.items?.length ?? 0), 0);
  const perMinute = ROWS_PER_MINUTE["next_before" in (pages[0] ?? {}) ? "history" : "list"];
  return Math.min(Math.ceil(rows / perMinute) || 1, MINUTES_MAX);
}
