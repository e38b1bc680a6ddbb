// Applies stream events to the query cache. State events (pool, nodes, miner) replace cached data;
// block and payout events update the lists and are announced. subjects.ts refetches the rest.

import type { InfiniteData, QueryClient } from "@tanstack/react-query";
import { changeConnection, connectionStore, noteUnreachable } from "./connection";
import { type EventName, EventStream } from "./events";
import { applyBlock, applyPayout } from "./histories";
import { learnBases } from "./nodes";
import { connectQuery, minerQuery, nodesQuery, poolQuery, workersQuery } from "./queries";
import type { components } from "./schema";
import { createStore } from "./store";
import { canChange, Refresher } from "./subjects";
import type { Block, Miner, Nodes, Payout, Pool, Workers } from "./types";

const POLL_MS = 30_000;
/** Older data has missed a poll, even if the requests to hung nodes have not yet timed out. */
const OLD_MS = 45_000;
const CHECK_MS = 5_000;
const MINUTE_MS = 60_000;
const SITE_TOPICS = ["pool", "blocks", "payouts", "nodes"];
const PAYMENT_FIELDS = ["in_flight_atomic", "paid_atomic", "selling_atomic"] as const;

type Schemas = components["schemas"];
export type MinerUpdate = Schemas["MinerNews"];

/** The events that are announced to screen readers. */
export type Announcement = { kind: "block"; block: Block } | { kind: "payout"; payout: Payout };

export const announcement = createStore<Announcement | null>(null);
/** The latest event of each watched miner, by address. */
export const minerUpdates = createStore<ReadonlyMap<string, MinerUpdate>>(new Map());

let build: string | null = null;
/** The caches that the stream keeps current. A read-only link has one of its own. */
const caches = new Set<QueryClient>();
const refreshers = new WeakMap<QueryClient, Refresher>();

function refresherOf(queryClient: QueryClient): Refresher {
  const refresher = refreshers.get(queryClient) ?? new Refresher(queryClient);
  refreshers.set(queryClient, refresher);
  return refresher;
}

/** Keeps a cache current until the returned function is called. */
export function keepLive(queryClient: QueryClient): () => void {
  caches.add(queryClient);
  return () => {
    caches.delete(queryClient);
    refresherOf(queryClient).stop();
  };
}

/**
 * Starts the stream and the timers; the returned `stop` ends them. The panel stays with its own
 * node, and its components subscribe to the data that they show.
 */
export function startLive(queryClient: QueryClient, isPanel = false) {
  const stream = new EventStream((name, data) => {
    for (const cache of caches) apply(cache, name, data);
  });
  const refreshAll = () => {
    if (!document.hidden) for (const cache of caches) refresherOf(cache).refetchAll();
  };
  const isLive = () => connectionStore.get().state === "live";
  const timers = [
    setInterval(() => isLive() || refreshAll(), POLL_MS),
    setInterval(() => isPanel || checkReachable(queryClient), CHECK_MS),
    setInterval(() => {
      if (!document.hidden && isLive()) for (const cache of caches) refresherOf(cache).passMinute();
    }, MINUTE_MS),
  ];
  // A hidden tab has no stream, and subjects are not replayed.
  const catchUp = () => {
    for (const cache of caches)
      void cache.invalidateQueries({ predicate: canChange, refetchType: "none" });
  };
  document.addEventListener("visibilitychange", catchUp);
  const ends = [
    keepLive(queryClient),
    ...["subjects", ...(isPanel ? [] : SITE_TOPICS)].map((topic) => stream.subscribe(topic)),
  ];
  if (!isPanel) {
    ends.push(watchResponses(queryClient));
    // Discovers the other nodes before a failover needs them.
    void queryClient.prefetchQuery(connectQuery);
  }
  return {
    stream,
    stop: () => {
      for (const end of ends) end();
      for (const timer of timers) clearInterval(timer);
      document.removeEventListener("visibilitychange", catchUp);
      stream.stop();
    },
  };
}

/** Without a stream, only a request shows whether any node still responds. */
function checkReachable(queryClient: QueryClient): void {
  const { state, receivedAt_ms, isUnreachable } = connectionStore.get();
  if (document.hidden || state === "live" || isUnreachable) return;
  const age_ms = Date.now() - receivedAt_ms;
  if (age_ms > OLD_MS) noteUnreachable();
  else if (state === "polling" && age_ms > POLL_MS / 2) {
    void queryClient.prefetchQuery(nodesQuery);
  }
}

/** Tracks the pool's nodes from all responses. */
function watchResponses(queryClient: QueryClient): () => void {
  return queryClient.getQueryCache().subscribe((event) => {
    if (event.type !== "updated" || event.action.type !== "success") return;
    const { queryKey, state } = event.query;
    if (queryKey[0] === "connect" || queryKey[0] === "nodes") {
      learnNodes(state.data as { nodes?: Addressed[]; items?: Addressed[] });
    }
    if (event.action.manual) return;
    if (queryKey[0] === "pool") changeConnection({ nodeId: (state.data as Pool).node.id });
  });
}

type Addressed = { api_url: string | null };

function learnNodes({ nodes, items }: { nodes?: Addressed[]; items?: Addressed[] }): void {
  learnBases((nodes ?? items ?? []).flatMap(({ api_url }) => api_url ?? []));
}

/** Applies one event to the query cache. */
export function apply(queryClient: QueryClient, name: EventName, data: unknown): void {
  const refresher = refresherOf(queryClient);
  switch (name) {
    case "subjects": {
      const { subjects, spread_ms } = data as Schemas["ChangedSubjects"];
      refresher.spread_ms = spread_ms;
      refresher.note(...subjects);
      break;
    }
    case "hello":
      applyHello(queryClient, data as Schemas["Hello"]);
      break;
    case "reset":
      refresher.noteAll();
      break;
    case "pool":
      applyPoolEvent(queryClient, data as Partial<Pool>);
      break;
    case "nodes":
      queryClient.setQueryData<Nodes>(nodesQuery.queryKey, data as Nodes);
      break;
    case "blocks":
      for (const { change, block } of (data as Schemas["BlockChanges"]).items) {
        if (change === "block_found") announcement.set({ kind: "block", block });
        applyBlock(queryClient, block);
        invalidate(queryClient, ["block", block.hash]);
      }
      refresher.note("blocks");
      break;
    case "payouts":
      for (const { change, payout } of (data as Schemas["PayoutChanges"]).items) {
        if (change === "payout_confirmed") announcement.set({ kind: "payout", payout });
        applyPayout(queryClient, payout);
      }
      refresher.note("payouts");
      break;
    case "miner":
      applyMinerEvent(queryClient, data as MinerUpdate);
      break;
    default:
  }
}

function applyHello(queryClient: QueryClient, hello: Schemas["Hello"]): void {
  if (build !== null && build !== hello.build) changeConnection({ isOutdated: true });
  build ??= hello.build;
  // A stream that was reopened for other topics has missed nothing. After a disconnect, data
  // without events may be stale.
  const wasCut = !["live", "connecting"].includes(connectionStore.get().state);
  if (wasCut) refresherOf(queryClient).noteAll();
  changeConnection({ nodeId: hello.node_id });
}

function applyPoolEvent(queryClient: QueryClient, update: Partial<Pool>): void {
  const old = queryClient.getQueryData<Pool>(poolQuery.queryKey);
  if (old === undefined) return;
  queryClient.setQueryData<Pool>(poolQuery.queryKey, { ...old, ...update });
  // Signing a payout moves no funds, so it has no event of its own.
  for (const payout of update.payouts?.open_payouts ?? []) applyPayout(queryClient, payout);
  if (update.accounts && JSON.stringify(update.accounts) !== JSON.stringify(old.accounts)) {
    refresherOf(queryClient).note("funds");
  }
}

function applyMinerEvent(queryClient: QueryClient, update: MinerUpdate): void {
  const { miner: previous, workers: listed = [] } = minerUpdates.get().get(update.address) ?? {};
  // Most events of a large farm list no workers.
  const latest = update.workers.length > 0 ? update : { ...update, workers: listed };
  minerUpdates.set(new Map(minerUpdates.get()).set(update.address, latest));
  const { queryKey } = minerQuery(update.address);
  const shown = queryClient.getQueryData(queryKey);
  if (shown === undefined) {
    // The miner was unknown until now.
    invalidate(queryClient, queryKey);
    return;
  }
  const before = previous ?? shown;
  const differs = (field: keyof typeof before) => before[field] !== update.miner?.[field];
  if (update.miner && PAYMENT_FIELDS.some(differs)) refresherOf(queryClient).note("payments");
  if (update.miner && differs("earned_atomic")) refresherOf(queryClient).note("earnings");
  queryClient.setQueryData<Miner>(queryKey, (old) =>
    old && update.miner ? { ...old, ...update.miner } : old,
  );
  const workers = workersQuery(update.address).queryKey;
  const fresh = new Map(update.workers.map((worker) => [worker.name, worker]));
  queryClient.setQueryData<InfiniteData<Workers, string | null>>(workers, (old) => {
    if (!old) return old;
    const pages = old.pages.map((page) => ({
      ...page,
      items: page.items.map((item) => {
        const worker = fresh.get(item.name);
        fresh.delete(item.name);
        return worker ? { ...item, ...worker } : item;
      }),
    }));
    return { ...old, pages };
  });
  // A worker that is not listed is new only if all pages are loaded.
  const hasMore = queryClient.getQueryData(workers)?.pages.at(-1)?.next_after;
  if (fresh.size > 0 && !hasMore) invalidate(queryClient, workers);
}

function invalidate(queryClient: QueryClient, ...keys: (readonly unknown[])[]): void {
  for (const queryKey of keys) void queryClient.invalidateQueries({ queryKey });
}
