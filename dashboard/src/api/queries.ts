// The key and fetcher of every public API query. Histories are infinite queries that follow the
// response's cursor.

import { infiniteQueryOptions, keepPreviousData, queryOptions } from "@tanstack/react-query";
import { timed } from "@/lib/clock";
import { client, dataOf } from "./client";
import type { ChangesWith } from "./subjects";

const V1 = "/api/v1";
export const PAGE_ROWS = 25;
export const RECENT_BLOCKS = 7;

export type SeriesStep = "ten_minutes" | "hour" | "day";
export type BlockFilter = "all" | "maturing" | "settled" | "orphaned";

export type WorkerFilter = { search?: string; only?: "active" | "offline" | "cleared" };

export const poolQuery = queryOptions({
  queryKey: ["pool"],
  changesWith: ["settings", "coins", "connect", "network", "averages"],
  queryFn: ({ signal }) =>
    timed(dataOf(client.GET(`${V1}/pool`, { signal })), ({ node }) => node.now_ms),
});

export const nodesQuery = queryOptions({
  queryKey: ["nodes"],
  changesWith: "events",
  queryFn: ({ signal }) => dataOf(client.GET(`${V1}/nodes`, { signal })),
});

export const reserveQuery = queryOptions({
  queryKey: ["reserve"],
  changesWith: ["settings", "coins", "funds", "averages"],
  queryFn: ({ signal }) => dataOf(client.GET(`${V1}/reserve`, { signal })),
});

export const effortQuery = queryOptions({
  queryKey: ["effort"],
  changesWith: ["blocks", "history"],
  queryFn: ({ signal }) => dataOf(client.GET(`${V1}/pool/effort`, { signal })),
});

export const blockDelaysQuery = queryOptions({
  queryKey: ["lateness"],
  changesWith: ["blocks", "history"],
  queryFn: ({ signal }) => dataOf(client.GET(`${V1}/pool/lateness`, { signal })),
});

const NEW_SERIES_REFRESH_MS = 10_000;

/** The chart of a new pool or miner changes with every share. */
const refreshWhileNew = ({ state }: { state: { data: { items: unknown[] } | undefined } }) =>
  state.data !== undefined && state.data.items.length < 2 ? NEW_SERIES_REFRESH_MS : false;

export const poolSeriesQuery = (step: SeriesStep, length_ms: number) =>
  queryOptions({
    queryKey: ["series", "pool", step, length_ms],
    changesWith: ["history"],
    queryFn: ({ signal }) => {
      const query = { step, since_ms: Date.now() - length_ms };
      return dataOf(client.GET(`${V1}/pool/series`, { params: { query }, signal }));
    },
    placeholderData: keepPreviousData,
    refetchInterval: (query) => refreshWhileNew(query),
  });

export const blockCountsQuery = (step: SeriesStep, length_ms: number) =>
  queryOptions({
    queryKey: ["series", "blocks", step, length_ms],
    changesWith: ["blocks", "history"],
    queryFn: ({ signal }) => {
      const query = { step, since_ms: Date.now() - length_ms };
      return dataOf(client.GET(`${V1}/pool/block-counts`, { params: { query }, signal }));
    },
  });

export const minerSeriesQuery = (
  address: string,
  worker: string | null,
  step: SeriesStep,
  length_ms: number,
) =>
  queryOptions({
    queryKey: ["miner", address, "series", worker, step, length_ms],
    changesWith: ["history"],
    queryFn: ({ signal }) => {
      const query = {
        step,
        since_ms: Date.now() - length_ms,
        ...(worker === null ? {} : { worker }),
      };
      const params = { path: { address }, query };
      return dataOf(client.GET(`${V1}/miners/{address}/series`, { params, signal }));
    },
    placeholderData: keepPreviousData,
    refetchInterval: (query) => refreshWhileNew(query),
  });

const before = (cursor: number | null) => (cursor === null ? {} : { before: cursor });

/** A history whose only parameter is its cursor. */
export function historyQuery<Page extends { next_before?: number | null }>(
  queryKey: string[],
  changesWith: ChangesWith,
  fetchPage: (query: { limit: number; before?: number }, signal: AbortSignal) => Promise<Page>,
) {
  return infiniteQueryOptions({
    queryKey,
    changesWith,
    initialPageParam: null as number | null,
    queryFn: ({ pageParam, signal }) =>
      fetchPage({ limit: PAGE_ROWS, ...before(pageParam) }, signal),
    getNextPageParam: (page) => page.next_before ?? null,
  });
}

/** Events update the lists of blocks and payouts, but the settings decide whom they name. */
export const blocksQuery = (filter: BlockFilter = "all") =>
  infiniteQueryOptions({
    queryKey: ["blocks", filter],
    changesWith: ["settings"],
    initialPageParam: null as number | null,
    queryFn: ({ pageParam, signal }) => {
      const query = {
        limit: PAGE_ROWS,
        ...before(pageParam),
        ...(filter === "all" ? {} : { status: filter }),
      };
      return dataOf(client.GET(`${V1}/blocks`, { params: { query }, signal }));
    },
    getNextPageParam: (page) => page.next_before ?? null,
  });

export const recentBlocksQuery = queryOptions({
  queryKey: ["blocks", "recent"],
  changesWith: ["settings"],
  queryFn: ({ signal }) =>
    dataOf(client.GET(`${V1}/blocks`, { params: { query: { limit: RECENT_BLOCKS } }, signal })),
});

/** The stream omits the steps of a distribution. */
const DISTRIBUTION_REFRESH_MS = 5_000;

export const blockQuery = (hash: string) =>
  queryOptions({
    queryKey: ["block", hash],
    changesWith: ["settings", "averages"],
    queryFn: ({ signal }) =>
      dataOf(client.GET(`${V1}/blocks/{hash}`, { params: { path: { hash } }, signal })),
    refetchInterval: ({ state }) => state.data?.is_handed_out === false && DISTRIBUTION_REFRESH_MS,
  });

export const payoutsQuery = historyQuery(
  ["payouts", "all"],
  ["settings", "incidents"],
  (query, signal) => {
    return dataOf(client.GET(`${V1}/payouts`, { params: { query }, signal }));
  },
);

export const incidentsQuery = infiniteQueryOptions({
  queryKey: ["incidents"],
  changesWith: ["incidents", "connect"],
  initialPageParam: null as number | null,
  queryFn: ({ pageParam, signal }) => {
    const query = { limit: 10, ...before(pageParam) };
    return dataOf(client.GET(`${V1}/incidents`, { params: { query }, signal }));
  },
  getNextPageParam: (page) => page.next_before ?? null,
});

export const minerQuery = (address: string) =>
  queryOptions({
    queryKey: ["miner", address],
    changesWith: ["miner", "payments", "funds", "settings", "coins", "network", "averages"],
    queryFn: ({ signal }) =>
      dataOf(client.GET(`${V1}/miners/{address}`, { params: { path: { address } }, signal })),
  });

/** The ledger bounds a miner's workers; 100 per request are enough for a page. */
export const workersQuery = (address: string, filter: WorkerFilter = {}) =>
  infiniteQueryOptions({
    queryKey: ["miner", address, "workers", filter],
    changesWith: ["miner", "settings", "averages"],
    initialPageParam: null as string | null,
    queryFn: ({ pageParam, signal }) => {
      const query = { limit: 100, ...filter, ...(pageParam === null ? {} : { after: pageParam }) };
      const params = { path: { address }, query };
      return dataOf(client.GET(`${V1}/miners/{address}/workers`, { params, signal }));
    },
    getNextPageParam: (page) => page.next_after ?? null,
    placeholderData: keepPreviousData,
  });

export const minerPayoutsQuery = (address: string) =>
  historyQuery(
    ["miner", address, "payouts"],
    ["miner", "payments", "settings"],
    (query, signal) => {
      const params = { path: { address }, query };
      return dataOf(client.GET(`${V1}/miners/{address}/payouts`, { params, signal }));
    },
  );

export const connectQuery = queryOptions({
  queryKey: ["connect"],
  changesWith: ["connect", "branding"],
  queryFn: ({ signal }) => dataOf(client.GET(`${V1}/connect`, { signal })),
  staleTime: 60_000,
});

export const networkQuery = queryOptions({
  queryKey: ["network"],
  changesWith: ["network", "history"],
  queryFn: ({ signal }) => dataOf(client.GET(`${V1}/network`, { signal })),
});

export const workerQuery = (address: string, worker: string) =>
  queryOptions({
    queryKey: ["miner", address, "worker", worker],
    changesWith: ["miner", "settings", "averages"],
    queryFn: ({ signal }) => {
      const params = { path: { address, worker } };
      return dataOf(client.GET(`${V1}/miners/{address}/workers/{worker}`, { params, signal }));
    },
  });

export const statementQuery = (address: string) =>
  historyQuery(
    ["miner", address, "statement"],
    ["miner", "payments", "earnings"],
    (query, signal) => {
      const params = { path: { address }, query };
      return dataOf(client.GET(`${V1}/miners/{address}/statement`, { params, signal }));
    },
  );

export const rewardsQuery = (address: string) =>
  historyQuery(["miner", address, "rewards"], ["blocks", "earnings"], (query, signal) => {
    const params = { path: { address }, query };
    return dataOf(client.GET(`${V1}/miners/{address}/rewards`, { params, signal }));
  });
