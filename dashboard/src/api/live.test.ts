import { QueryClient, QueryObserver } from "@tanstack/react-query";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { coinsQuery } from "./coins";
import { changeConnection, connectionStore } from "./connection";
import { incentivesQuery } from "./incentives";
import { announcement, apply, minerUpdates } from "./live";
import { minerEarningsQuery } from "./miner";
import {
  type BlockFilter,
  blocksQuery,
  connectQuery,
  effortQuery,
  minerPayoutsQuery,
  minerQuery,
  networkQuery,
  poolQuery,
  workersQuery,
} from "./queries";
import type { ChangesWith } from "./subjects";

let client: QueryClient;
beforeEach(() => {
  client = new QueryClient();
  announcement.set(null);
  minerUpdates.set(new Map());
});

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const isStale = (queryKey: readonly unknown[]) => client.getQueryState(queryKey)?.isInvalidated;

test("a pool event updates its fields and keeps the others", () => {
  client.setQueryData(poolQuery.queryKey, { hashrate: 1, node: { id: 3 } } as never);
  apply(client, "pool", { hashrate: 2 });
  expect(client.getQueryData(poolQuery.queryKey)).toEqual({ hashrate: 2, node: { id: 3 } });
});

/** Caches data for a query, and tells whether the events so far have made it stale. */
function cached(query: { queryKey: readonly unknown[]; changesWith: ChangesWith }, data: unknown) {
  vi.useFakeTimers();
  client.getQueryCache().build(client, query).setData(data);
  return () => vi.advanceTimersByTime(1_000) && isStale(query.queryKey);
}

test("a closure refetches the coins and the servers, and nothing else", () => {
  const queries = [coinsQuery, connectQuery, incentivesQuery, networkQuery];
  const areStale = queries.map((query) => cached(query, {}));
  apply(client, "subjects", { subjects: ["coins", "connect"], spread_ms: 0 });
  expect(areStale.map((isStale) => isStale())).toEqual([true, true, true, false]);
});

test("a miner's earnings are refetched when they arrive, and not for a share", () => {
  client.setQueryData(["miner", "a"], { earned_atomic: "0" });
  const areEarningsStale = cached(minerEarningsQuery("a"), {});
  const stale = ["0", "5"].map((earned_atomic, shares) => {
    apply(client, "miner", { address: "a", miner: { earned_atomic, shares }, workers: [] });
    return areEarningsStale();
  });
  expect(stale).toEqual([false, true]);
});

test("a pool event creates no partial cache entry", () => {
  apply(client, "pool", { hashrate: 2 });
  expect(client.getQueryData(poolQuery.queryKey)).toBeUndefined();
});

const blockOf = (number: number, status = "maturing") => ({ number, status });
const sendBlock = (change: string, block: unknown) =>
  apply(client, "blocks", { items: [{ change, block }] });

test("a block moves through the cached lists, which stay contiguous", () => {
  const items = Array.from({ length: 25 }, (_, at) => blockOf(30 - at));
  const set = (filter: string, page: unknown) =>
    client.setQueryData(["blocks", filter], { pages: [page] });
  const get = (filter: BlockFilter) => client.getQueryData(blocksQuery(filter).queryKey)?.pages[0];
  set("all", { items, next_before: 6 });
  set("maturing", { items, next_before: null });
  set("settled", { items: [], next_before: null });
  sendBlock("block_found", blockOf(31));
  expect(announcement.get()).toEqual({ kind: "block", block: blockOf(31) });
  const settled = [blockOf(31, "settled"), blockOf(6, "settled")];
  for (const block of settled) sendBlock("block_settled", block);
  sendBlock("block_reopened", blockOf(2));
  expect(get("all")).toEqual({ items: [settled[0], ...items.slice(0, 24)], next_before: 7 });
  expect(get("maturing")).toEqual({ items: items.slice(0, 24), next_before: 7 });
  expect(get("settled")).toEqual({ items: settled, next_before: null });
  expect(isStale(["blocks", "all"])).toBe(false);
});

test("a block that is found during a request is added to its response", async () => {
  const queryKey = ["blocks", "recent"];
  const loading = client.fetchQuery({
    queryKey,
    changesWith: "events",
    queryFn: async () => ({ items: [blockOf(1)] }),
  });
  sendBlock("block_found", blockOf(2));
  await loading;
  expect(client.getQueryData(queryKey)).toEqual({ items: [blockOf(2), blockOf(1)] });
});

test("a miner and its payouts are refetched when it is paid, and not for a share", () => {
  const areStale = [
    cached(minerQuery("a"), { paid_atomic: "0" }),
    cached(minerPayoutsQuery("a"), { pages: [] }),
  ];
  const stale = ["0", "0", "5"].map((paid_atomic, shares) => {
    apply(client, "miner", { address: "a", miner: { paid_atomic, shares }, workers: [] });
    return areStale.every((isStale) => isStale());
  });
  expect(stale).toEqual([false, false, true]);
});

test("a credited block is not announced", () => {
  apply(client, "blocks", { items: [{ index: 6, change: "block_settled", block: {} }] });
  expect(announcement.get()).toBeNull();
});

test("a miner event updates its page, and a new worker refetches the workers", () => {
  client.setQueryData(minerQuery("a").queryKey, {
    address: "a",
    shares: 1,
    on_hold: false,
  } as never);
  const page = { items: [{ name: "rig1", shares: 1, state: "ok" }], next_after: null };
  client.setQueryData(workersQuery("a").queryKey, { pages: [page], pageParams: [null] } as never);
  const update = (name: string) => ({
    address: "a",
    miner: { shares: 2 },
    workers: [{ name, shares: 2 }],
  });
  apply(client, "miner", update("rig1"));
  expect(client.getQueryData(minerQuery("a").queryKey)).toEqual({
    address: "a",
    shares: 2,
    on_hold: false,
  });
  expect(client.getQueryData(workersQuery("a").queryKey)?.pages[0]?.items).toEqual([
    { name: "rig1", shares: 2, state: "ok" },
  ]);
  expect(isStale(workersQuery("a").queryKey)).toBe(false);
  apply(client, "miner", update("rig2"));
  expect(isStale(workersQuery("a").queryKey)).toBe(true);
});

test("an event for a worker on an unloaded page does not reload the list", () => {
  const { queryKey } = workersQuery("a");
  const page = { items: [{ name: "rig1" }], next_after: "rig1" };
  client.setQueryData(minerQuery("a").queryKey, { address: "a" } as never);
  client.setQueryData(queryKey, { pages: [page], pageParams: [null] } as never);
  apply(client, "miner", { address: "a", workers: [{ name: "rig2" }] });
  expect(isStale(queryKey)).toBe(false);
});

test("the page is marked outdated only when the nodes run another version", () => {
  apply(client, "hello", { node_id: 1, build: "one" });
  apply(client, "hello", { node_id: 2, build: "one" });
  expect(connectionStore.get()).toMatchObject({ nodeId: 2, isOutdated: false });
  apply(client, "hello", { node_id: 2, build: "two" });
  expect(connectionStore.get().isOutdated).toBe(true);
});

test("data is refetched after a disconnect, but not after a topic change", () => {
  cached(effortQuery, {});
  changeConnection({ state: "live" });
  apply(client, "hello", { node_id: 1, build: "two" });
  expect(isStale(["effort"])).toBe(false);
  changeConnection({ state: "reconnecting" });
  apply(client, "hello", { node_id: 2, build: "two" });
  expect(isStale(["effort"])).toBe(true);
});

test.each(["hello", "reset"] as const)("each page refetches at its own time after %s", (name) => {
  vi.useFakeTimers();
  const refetchedAt_ms = [0.2, 0.9].map((random) => {
    vi.spyOn(Math, "random").mockReturnValue(random);
    const [page, start_ms, times_ms] = [new QueryClient(), Date.now(), [] as number[]];
    const queryFn = () => times_ms.push(Date.now() - start_ms);
    const shown = {
      changesWith: "events" as const,
      queryKey: ["effort"],
      queryFn,
      initialData: 0,
      staleTime: Infinity,
    };
    const unsubscribe = new QueryObserver(page, shown).subscribe(() => {});
    changeConnection({ state: "reconnecting" });
    apply(page, name, { node_id: 2, build: "two" });
    vi.advanceTimersByTime(30_000);
    unsubscribe();
    return times_ms;
  });
  expect(refetchedAt_ms).toEqual([[2_000], [9_000]]);
});
