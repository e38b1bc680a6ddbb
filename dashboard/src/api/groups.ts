// Queries and mutations for an account's groups and workers.

import { infiniteQueryOptions, keepPreviousData, queryOptions } from "@tanstack/react-query";
import { poolNow } from "@/lib/clock";
import { dataOf, doneOf } from "./client";
import { PRIVATE } from "./privacy";
import { privateClient as client } from "./private";
import type { SeriesStep } from "./queries";
import type { components, operations } from "./schema";

type Schemas = components["schemas"];
export type Group = Schemas["Group"];
export type GroupPrefix = Schemas["GroupPrefix"];
export type GroupFigures = Schemas["GroupFigures"];
export type Earnings = Schemas["At_GroupEarnings"];
export type AccountWorker = Schemas["At_Page_AccountWorker"]["items"][number];
export type WorkersChange = Omit<Schemas["ChangeWorkers"], "workers">;
export type WorkersFilter = NonNullable<operations["account_workers"]["parameters"]["query"]>;
/** One address of the account, or all of them. */
export type AddressScope = { address?: string };

/** The pseudo-group of ungrouped workers. */
export const UNGROUPED = 0;
export const PREFIXES_MAX = 16;

const GROUPS = "/api/v1/account/groups";
const WORKERS = "/api/v1/account/workers";
const WORKERS_PER_CHANGE_MAX = 1_000;

export const groupsQuery = (within: AddressScope = {}) =>
  queryOptions({
    queryKey: ["account", "groups", within],
    changesWith: ["account", "miner", "averages"],
    meta: PRIVATE,
    queryFn: ({ signal }) => dataOf(client.GET(GROUPS, { params: { query: within }, signal })),
  });

export const groupSeriesQuery = (
  id: number,
  within: AddressScope,
  step: SeriesStep,
  length_ms: number,
) =>
  queryOptions({
    queryKey: ["account", "group", id, within, "series", step, length_ms],
    changesWith: ["account", "history"],
    meta: PRIVATE,
    queryFn: ({ signal }) => {
      const query = { ...within, step, since_ms: Math.floor(poolNow() - length_ms) };
      return dataOf(
        client.GET(`${GROUPS}/{id}/series`, { params: { path: { id }, query }, signal }),
      );
    },
    placeholderData: keepPreviousData,
  });

export const groupEarningsQuery = (id: number, within: AddressScope) =>
  queryOptions({
    queryKey: ["account", "group", id, within, "earnings"],
    changesWith: ["account", "funds"],
    meta: PRIVATE,
    queryFn: ({ signal }) => {
      const params = { path: { id }, query: within };
      return dataOf(client.GET(`${GROUPS}/{id}/earnings`, { params, signal }));
    },
  });

export const accountWorkersQuery = (wanted: WorkersFilter) =>
  infiniteQueryOptions({
    queryKey: ["account", "workers", wanted],
    changesWith: ["account", "miner", "averages"],
    meta: PRIVATE,
    initialPageParam: null as string | null,
    queryFn: ({ pageParam, signal }) => {
      const query = { limit: 100, ...wanted, ...(pageParam !== null && { after: pageParam }) };
      return dataOf(client.GET(WORKERS, { params: { query }, signal }));
    },
    getNextPageParam: (page) => page.next_after,
    placeholderData: keepPreviousData,
  });

/** Updates a group, or creates one if there is no ID. */
export function saveGroup(id: number | undefined, body: { name: string; prefixes: GroupPrefix[] }) {
  if (id === undefined) return doneOf(client.POST(GROUPS, { body }));
  return doneOf(client.PATCH(`${GROUPS}/{id}`, { params: { path: { id } }, body }));
}

export const deleteGroup = (id: number) =>
  doneOf(client.DELETE(`${GROUPS}/{id}`, { params: { path: { id } } }));

export async function changeWorkers(all: readonly AccountWorker[], change: WorkersChange) {
  for (let from = 0; from < all.length; from += WORKERS_PER_CHANGE_MAX) {
    const some = all.slice(from, from + WORKERS_PER_CHANGE_MAX);
    const workers = some.map(({ address, name }) => ({ address, worker: name }));
    await doneOf(client.PATCH(WORKERS, { body: { workers, ...change } }));
  }
}

export function clearWorkers(within: AddressScope, silent_ms: number) {
  const body = { ...within, silent_since_ms: Math.floor(poolNow() - silent_ms) };
  return doneOf(client.PUT(`${WORKERS}/cleared`, { body }));
}
