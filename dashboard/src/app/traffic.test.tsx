// The bytes that an open page requests in a pool that finds a block every 17 seconds.

import { QueryClientProvider } from "@tanstack/react-query";
import { createMemoryHistory, createRouter, RouterProvider } from "@tanstack/react-router";
import { act, cleanup, render } from "@testing-library/react";
import { afterEach, expect, test, vi } from "vitest";
import { RECENT_BLOCKS } from "@/api/queries";
import { routeTree } from "@/routes";
import { RECORDED, recorded, recordedResponses } from "@/testing/recorded";
import { serve } from "@/testing/render";
import { FakeSource } from "@/testing/source";
import { LiveProvider } from "./live-provider";
import { createQueryClient } from "./query-client";

vi.mock("@/ui/chart/plot", () => ({ default: () => null }));

/** Of a page's 25 MB a day, node/services/api/tests/it/events/compact.rs allows 14 for the stream. */
const DAY_BYTES_MAX = 11_000_000;
/** Response headers in HTTP/1.1. Every response counts in full, although many would be a 304. */
const HEADER_BYTES = 650;
const BLOCK_MS = 17_000;
/** Just over the ten minutes after which the requests repeat. */
const BLOCKS = 36;
const FIRST_BLOCKS = 2;
const MINER = `/miner/${RECORDED.address}`;

let seed = 1;
function digits(length: number, radix: number): string {
  const digit = () => {
    seed = (seed * 48_271) % 2_147_483_647;
    return (1 + (seed % (radix - 1))).toString(radix);
  };
  return Array.from({ length }, digit).join("");
}

/** Varies hashes, finders and the ends of numbers, because equal rows would compress too well. */
function varied<T>(row: T): T {
  const text = JSON.stringify(row)
    .replace(/[0-9a-f]{64}/g, () => digits(64, 16))
    .replace(/xet:\w+/g, () => `xet:${digits(59, 32)}`)
    .replace(/\d{3,5}\b/g, (end) => digits(end.length, 10));
  return JSON.parse(text);
}

/** The recorded responses, with full lists. */
function busyPool(workers: number, blocks: number) {
  const responses = recordedResponses();
  const fill = (path: string, length: number, fields: (at: number) => object = () => ({})) => {
    const page = responses[`/api/v1/${path}`] as { items: object[] };
    const row = page.items[1] ?? page.items[0];
    page.items = Array.from({ length }, (_, at) => ({ ...varied(row), ...fields(at) }));
  };
  const miner = `miners/${RECORDED.address}`;
  const payout = recorded("/api/v1/payouts").items[0];
  fill("blocks", blocks, (at) => ({ number: 100 - at }));
  fill("payouts", 25, (at) => ({ id: 100 - at }));
  fill("pool/series", 144);
  fill("pool/block-counts", 144);
  fill(`${miner}/series`, 144);
  fill(`${miner}/workers`, workers, (at) => ({ name: `rig-${at}` }));
  fill(`${miner}/payouts`, 25, (id) => ({ payout: { ...varied(payout), id } }));
  fill(`${miner}/rewards`, 25, (block_number) => ({ block_number }));
  return { ...responses, "/api/v1/account/service": { state: "on" } };
}

const pass = (time_ms: number) => act(() => vi.advanceTimersByTimeAsync(time_ms));
const openSources = () => FakeSource.opened.filter((source) => !source.isClosed);

/** Opens a page, and returns the growing list of the bodies that it receives. */
async function open(path: string, workers = 25): Promise<string[]> {
  vi.useFakeTimers({
    toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date"],
  });
  vi.stubGlobal("EventSource", FakeSource);
  serve(busyPool(workers, path === "/blocks" ? 25 : RECENT_BLOCKS));
  const respond = fetch;
  const bodies: string[] = [];
  vi.stubGlobal("fetch", async (url: string) => {
    const response = url.includes("only=offline")
      ? Response.json({ items: [], next_after: null })
      : await respond(url);
    bodies.push(await response.clone().text());
    return response;
  });
  const queryClient = createQueryClient();
  const history = createMemoryHistory({ initialEntries: [path] });
  const router = createRouter({ routeTree, context: { queryClient }, history });
  render(
    <QueryClientProvider client={queryClient}>
      <LiveProvider>
        <RouterProvider router={router as never} />
      </LiveProvider>
    </QueryClientProvider>,
  );
  do {
    await act(() => vi.dynamicImportSettled());
    await pass(50);
  } while (
    queryClient.isFetching() ||
    !document.querySelector("main h1") ||
    document.querySelector("main .skeleton")
  );
  return bodies;
}

async function mine(blocks: number) {
  const block = recorded("/api/v1/blocks/{hash}");
  const payout = recorded("/api/v1/payouts").items[0];
  const [{ accounts }, { address }] = [recorded("/api/v1/pool"), RECORDED];
  const miner = recorded("/api/v1/miners/{address}");
  const send = (name: string, change: string, value: object) =>
    openSources()[0]?.send(name, { items: [{ change, patch: { "": value } }] }, "77");
  for (let number = 101; number <= 100 + blocks; number += 1) {
    send("blocks", "block_found", { ...varied(block), number });
    await vi.advanceTimersByTimeAsync(BLOCK_MS / 2);
    send("blocks", "block_settled", { ...varied(block), number });
    const source = openSources()[0];
    source?.send("pool", {
      patch: { "": { accounts: { ...accounts, income_atomic: `${number}` } } },
    });
    if (source?.url.includes("miner")) {
      const news = { address, miner: { ...miner, earned_atomic: `${number}` }, workers: [] };
      source.send("miner", { address, patch: { "": news } });
    }
    if (number % 2 === 0) send("payouts", "payout_confirmed", { ...varied(payout), id: number });
    await vi.advanceTimersByTimeAsync(BLOCK_MS / 2);
  }
}

async function bytesOf(bodies: string[]): Promise<number> {
  let sum = 0;
  for (const body of bodies) {
    const compressed = new Response(body).body?.pipeThrough(new CompressionStream("gzip"));
    sum += HEADER_BYTES + (await new Response(compressed).arrayBuffer()).byteLength;
  }
  return sum;
}

function setHidden(isHidden: boolean) {
  vi.spyOn(document, "hidden", "get").mockReturnValue(isHidden);
  vi.spyOn(document, "visibilityState", "get").mockReturnValue(isHidden ? "hidden" : "visible");
  document.dispatchEvent(new Event("visibilitychange", { bubbles: true }));
}

afterEach(() => {
  cleanup();
  vi.useRealTimers();
});

test.each([
  ["/", 0],
  ["/blocks", 0],
  ["/payouts", 0],
  [MINER, 25],
  [MINER, 250],
  [`${MINER}?tab=earnings`, 25],
])("%s with %i workers stays within its daily traffic", async (path, workers) => {
  const bodies = await open(path, workers);
  // Everything is loaded again when the server ends the stream after an hour.
  const load = await bytesOf(bodies.splice(0));
  // A page follows its first blocks at once, which happens only once a day.
  await act(() => mine(FIRST_BLOCKS));
  bodies.length = 0;
  await act(() => mine(BLOCKS));
  expect(bodies.length).toBeGreaterThanOrEqual(10);
  expect(24 * (load + 6 * (await bytesOf(bodies)))).toBeLessThan(DAY_BYTES_MAX);
});

test("a hidden tab receives nothing, and catches up when it is shown", async () => {
  const bodies = await open(MINER, 1);
  act(() => openSources()[0]?.send("ping", {}, "5"));
  setHidden(true);
  await pass(50);
  bodies.length = 0;
  await pass(11 * 60_000);
  expect([openSources(), bodies]).toEqual([[], []]);
  setHidden(false);
  await pass(50);
  expect(openSources()[0]?.url).toContain("last_event_id=5");
  expect(bodies.length).toBeGreaterThan(0);
});
