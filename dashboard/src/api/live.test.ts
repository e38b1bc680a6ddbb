import { QueryClient } from "@tanstack/react-query";
import { beforeEach, expect, test } from "vitest";
import { changeConnection, connectionStore } from "./connection";
import { announcement, apply, minerUpdates } from "./live";
import { minerQuery, poolQuery, workersQuery } from "./queries";

let client: QueryClient;
beforeEach(() => {
  client = new QueryClient();
  announcement.set(null);
  minerUpdates.set(new Map());
});

const isStale = (queryKey: readonly unknown[]) => client.getQueryState(queryKey)?.isInvalidated;

test("a pool event updates its fields and keeps the others", () => {
  client.setQueryData(poolQuery.queryKey, { hashrate: 1, node: { id: 3 } } as never);
  apply(client, "pool", { hashrate: 2 });
  expect(client.getQueryData(poolQuery.queryKey)).toEqual({ hashrate: 2, node: { id: 3 } });
});

test("a payout pause refetches incidents, and a hashrate change does not", () => {
  const settings = { network: "devnet" };
  const payouts = { paused_reason: null };
  client.setQueryData(poolQuery.queryKey, { hashrate: 1, settings, payouts } as never);
  client.setQueryData(["incidents"], { pages: [] });
  apply(client, "pool", { hashrate: 2, settings, payouts });
  expect(isStale(["incidents"])).toBe(false);
  apply(client, "pool", { hashrate: 2, settings, payouts: { paused_reason: "a fork" } });
  expect(isStale(["incidents"])).toBe(true);
});

test("a pool event creates no partial cache entry", () => {
  apply(client, "pool", { hashrate: 2 });
  expect(client.getQueryData(poolQuery.queryKey)).toBeUndefined();
});

test("a found block is announced and refetches every block list", () => {
  client.setQueryData(["blocks", "all"], { pages: [] });
  const block = { hash: "ab", height: 7 };
  apply(client, "blocks", { items: [{ index: 5, change: "block_found", block }] });
  expect(announcement.get()).toEqual({ kind: "block", block });
  expect(isStale(["blocks", "all"])).toBe(true);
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
  client.setQueryData(["effort"], {});
  changeConnection({ state: "live" });
  apply(client, "hello", { node_id: 1, build: "two" });
  expect(isStale(["effort"])).toBe(false);
  changeConnection({ state: "reconnecting" });
  apply(client, "hello", { node_id: 2, build: "two" });
  expect(isStale(["effort"])).toBe(true);
});
