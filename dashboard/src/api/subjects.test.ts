import { QueryClient, QueryObserver, queryOptions } from "@tanstack/react-query";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { type ChangesWith, Refresher, type Subject } from "./subjects";

let client: QueryClient;
let refresher: Refresher;
let fetched: string[];

beforeEach(() => {
  vi.useFakeTimers({ now: 0 });
  client = new QueryClient();
  refresher = new Refresher(client);
  fetched = [];
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

function show(name: string, changesWith: ChangesWith, respond = async () => 1) {
  const queryFn = () => {
    fetched.push(name);
    return respond();
  };
  const options = { queryKey: [name], changesWith, queryFn, initialData: 0, staleTime: Infinity };
  new QueryObserver(client, options).subscribe(() => {});
}

/** Returns the queries that are fetched within a second. */
async function after(step: Subject | "minute") {
  if (step === "minute") refresher.passMinute();
  else refresher.note(step);
  await vi.advanceTimersByTimeAsync(1_000);
  return fetched.splice(0);
}

test("a query without a declaration does not compile", () => {
  // @ts-expect-error
  expect(queryOptions({ queryKey: ["a"], queryFn: () => 1 })).toBeDefined();
});

test("only the queries that declare a subject follow it, and time refetches only averages", async () => {
  show("coins", ["coins", "settings"]);
  show("rate", ["averages"]);
  show("chart", ["history"]);
  show("preview", "nothing");
  expect(await after("coins")).toEqual(["coins"]);
  expect(await after("branding")).toEqual([]);
  expect(await after("minute")).toEqual(["rate"]);
  vi.setSystemTime(600_000);
  expect(await after("minute")).toEqual(["rate", "chart"]);
});

test("a busy subject waits for the next minute, and never delays a closure or a payment", async () => {
  show("miner", ["funds", "coins", "payments"]);
  const counts = [];
  for (const step of ["funds", "funds", "funds", "funds", "coins", "payments"] as const) {
    counts.push((await after(step)).length);
  }
  expect(counts).toEqual([1, 1, 1, 0, 1, 1]);
  expect([await after("minute"), await after("minute")]).toEqual([["miner"], []]);
  expect(await after("funds")).toEqual(["miner"]);
});

test("a change during a request is fetched afterwards", async () => {
  const responses: ((value: number) => void)[] = [];
  show("coins", ["coins"], () => new Promise((resolve) => responses.push(resolve)));
  expect([await after("coins"), await after("coins")]).toEqual([["coins"], []]);
  responses[0]?.(1);
  expect(await after("branding")).toEqual(["coins"]);
});

test("the pages of a busy node spread their requests", async () => {
  vi.spyOn(Math, "random").mockReturnValue(0.5);
  show("coins", ["coins"]);
  refresher.spread_ms = 3_000;
  expect([await after("coins"), await after("coins")]).toEqual([[], ["coins"]]);
});
