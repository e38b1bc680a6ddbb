import { screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { recorded, recordedResponses } from "@/testing/recorded";
import { type MockResponses, renderPage, serve } from "@/testing/render";
import StatusPage from "./page";

const NODES = recorded("/api/v1/nodes");
const SERVING = { ...NODES.items[0], api_url: null };
const IDLE = { ...SERVING, serving: false };
const DRAINED = { ...IDLE, id: 2, drain_phase: "drained" };
const STOPPED = { health: "degraded", is_mining_stopped: true };
const OFFLINE = "The pool is offline: shares are not credited";
const DELAYED = "Payouts are delayed";

/** Returns the titles of the notices, and whether the first is red. */
async function open(change: object, responses: MockResponses = {}) {
  const nodes = { ...NODES, items: [SERVING], ...change };
  serve({ ...recordedResponses(), "/api/v1/nodes": nodes, ...responses });
  const { container } = renderPage(<StatusPage />);
  await screen.findByRole("table");
  const titles = [...container.querySelectorAll(".border > div > p.font-semibold")];
  const isRed = titles[0]?.closest(".border")?.classList.contains("text-bad");
  return { titles: titles.map((title) => title.textContent), isRed };
}

test.each([
  ["a working pool", {}, ["All systems operational"], false],
  ["delayed payouts", { delayed_methods: ["wallet"] }, [DELAYED], false],
  [
    "a fault beside them",
    { health: "degraded", delayed_methods: ["wallet"] },
    ["Degraded", DELAYED],
    false,
  ],
  [
    "a delayed provider",
    { delayed_methods: ["paypal"] },
    ["Payouts through PayPal are delayed"],
    false,
  ],
  ["a drained node", { items: [SERVING, DRAINED] }, ["Under maintenance"], false],
  ["the only node drained", { ...STOPPED, items: [DRAINED] }, [OFFLINE], true],
  [
    "no daemon",
    { ...STOPPED, delayed_methods: ["wallet"], items: [IDLE] },
    [OFFLINE, DELAYED],
    true,
  ],
])("the page reports %s", async (_, change, titles, isRed) => {
  expect(await open(change)).toEqual({ titles, isRed });
  if (isRed) expect(screen.queryByText(/Mining continues/)).toBeNull();
});

test("a pool that works again lists its outages", async () => {
  await open({ outages: [{ since_ms: 1_000, until_ms: 181_000 }] });
  screen.getByText("No shares were accepted for 3 min");
});

test("a drained node is under maintenance", async () => {
  await open({ items: [SERVING, DRAINED] });
  const rows = screen.getAllByRole("row").slice(1);
  expect(rows.map((row) => row.children[1]?.textContent)).toEqual([
    "Serving miners",
    "Under maintenance",
  ]);
});

test("an outage names the reserve if that is its cause", async () => {
  const pool = recorded("/api/v1/pool");
  const settings = { ...pool.settings, schemes: [{ name: "pps", fee_bps: 1, is_default: true }] };
  const responses = {
    "/api/v1/pool": { ...pool, settings },
    "/api/v1/reserve": { reserve: { level: "stopped" } },
  };
  const titles = ["Pay per share has stopped: shares are not accepted"];
  expect(await open({ ...STOPPED, items: [IDLE] }, responses)).toEqual({ titles, isRed: true });
});

test("a node that is cut off offers the other servers, and calls nothing offline", async () => {
  const hidden = { ...IDLE, reachable: false, connections: null };
  const items = [
    { ...IDLE, api_url: location.origin },
    { ...hidden, id: 8, api_url: "https://eu.pool.example" },
    { ...hidden, id: 9, api_url: "javascript:alert(1)" },
  ];
  await open({ health: "no_quorum", is_cut_off: true, items });
  const banner = screen.getByText("This server cannot reach the pool").parentElement;
  const links = [...(banner?.querySelectorAll("a") ?? [])];
  expect(links.map((link) => link.origin)).toEqual(["https://eu.pool.example"]);
  expect(screen.getAllByText("Unknown")).toHaveLength(2);
  expect(screen.queryByText(/offline|delayed|Mining continues/i)).toBeNull();
});

test("no node is said to serve miners while none accepts shares", async () => {
  await open({ ...STOPPED, health: "no_quorum" });
  expect(screen.queryByText("Serving miners")).toBeNull();
});
