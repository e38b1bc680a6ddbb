import { notifyManager, QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { createMemoryHistory, createRouter, RouterProvider } from "@tanstack/react-router";
import { act, fireEvent, render, screen, waitFor } from "@testing-library/react";
import { expect, onTestFinished, test, vi } from "vitest";
import { captureInvitation } from "@/api/invitation";
import { poolNow } from "@/lib/clock";
import { home, miner, worker } from "@/lib/messages";
import { SPAN } from "@/lib/time";
import { routeTree } from "@/routes";
import { CODE } from "@/testing/incentives";
import { RECORDED, recorded, recordedResponses } from "@/testing/recorded";
import { type MockResponses, serve } from "@/testing/render";

// jsdom has no canvas.
vi.mock("@/ui/chart/plot", () => ({ default: () => null }));

const PATH = `/api/v1/miners/${RECORDED.address}`;
const MINER = recorded("/api/v1/miners/{address}");
const WORKERS = recorded("/api/v1/miners/{address}/workers");

function open(responses: MockResponses = {}, suffix = "") {
  serve({
    ...recordedResponses(),
    [`${PATH}/series`]: 404,
    [`${PATH}/incentives`]: 404,
    ...responses,
  });
  const queryClient = new QueryClient({
    defaultOptions: { queries: { retry: false, changesWith: "nothing" } },
  });
  const history = createMemoryHistory({ initialEntries: [`/miner/${RECORDED.address}${suffix}`] });
  const router = createRouter({ routeTree, context: { queryClient }, history });
  render(
    <QueryClientProvider client={queryClient}>
      <RouterProvider router={router as never} />
    </QueryClientProvider>,
  );
  return queryClient;
}

const card = (name: string) => screen.findByLabelText(name, { selector: "section" });
const stopped = WORKERS.items.filter(({ state }) => state !== "ok");

test("the page names the workers that are offline or banned", async () => {
  const last_share_at_ms = poolNow() - 3 * SPAN.HOUR;
  const items = stopped.map((one) => ({ ...one, last_share_at_ms }));
  open({ [`${PATH}/workers`]: { ...WORKERS, items } });
  const shed = await screen.findByText("shed has been offline for 3 h.");
  expect(shed.getAttribute("href")).toMatch(/\/shed$/);
  screen.getByText(/^laptop is banned until /);
  expect(screen.queryByText(/^rig-\d (has|is)|not mining/)).toBeNull();
});

test("a worker whose name no URL can have is named without a link", async () => {
  const items = stopped.map((one) => ({ ...one, name: one.ban ? "." : ".." }));
  open({ [`${PATH}/workers`]: { ...WORKERS, items } });
  const alert = await screen.findByText(/^\.\. has been offline/);
  const names = [alert, await screen.findByText(".."), screen.getByText(".")];
  expect(names.map((name) => name.closest("a"))).toEqual([null, null, null]);
});

test.each([
  ["counted if they cannot be listed", 400, ["Workers not mining: 2."]],
  ["not reported once they are back", { items: [], next_after: null }, []],
])("stopped workers are %s", async (_, response, expected) => {
  open({ [`${PATH}/workers`]: response });
  await card("Unpaid");
  expect(screen.queryAllByText(/not mining/).map((one) => one.textContent)).toEqual(expected);
});

test.each([
  [false, false, /is on its way/],
  [false, true, /Payouts are delayed/],
  [true, false, /is on its way/],
  [true, true, /No payouts while the pool is offline/],
])(
  "with mining stopped (%s) and payouts delayed (%s), a payout in flight reads %s",
  async (is_mining_stopped, are_payouts_delayed, payout) => {
    const pool = recorded("/api/v1/pool");
    open({
      [PATH]: {
        ...MINER,
        next_sale: { state: "sending" },
        on_hold: false,
        in_flight_atomic: "100000000",
      },
      "/api/v1/pool": { ...pool, payouts: { ...pool.payouts, open_payouts: [] } },
      "/api/v1/nodes": {
        ...recorded("/api/v1/nodes"),
        is_mining_stopped,
        are_payouts_delayed,
        delayed_methods: are_payouts_delayed ? ["wallet", "paypal"] : [],
      },
    });
    const unpaid = await card("Unpaid");
    await waitFor(() => expect(unpaid.textContent).toMatch(payout));
    expect(screen.queryByText(/^The pool is offline/) !== null).toBe(is_mining_stopped);
    expect(screen.queryByText(/\d+ of \d+ .*online/) === null).toBe(is_mining_stopped);
  },
);

test("the cards show all unpaid funds, the next payout and a day's earnings", async () => {
  const funds = {
    immature_atomic: "100000000",
    balance_atomic: "200000000",
    in_flight_atomic: "300000000",
    selling_atomic: "400000000",
  };
  const earnings = { last_day_atomic: "123456789", items: [] };
  open({
    [PATH]: { ...MINER, ...funds, next_sale: { state: "sending" }, sale_minimum_atomic: "1" },
    [`${PATH}/earnings`]: earnings,
  });
  const unpaid = await card("Unpaid");
  await screen.findByText("A payout of 7.00 XEL is on its way");
  expect(unpaid.querySelector(".figure")?.textContent).toBe("10.00");
  expect(unpaid.textContent).toContain("Confirming1.00Ready2.00Sending7.00");
  const earned = await card("Earned in 24 h");
  await waitFor(() => expect(earned.querySelector(".figure")?.textContent).toBe("1.234"));
});

test("each day's earnings are listed exactly", async () => {
  const items = [{ start_ms: Date.UTC(2026, 11, 28), earned_atomic: "905034239" }];
  open({ [`${PATH}/earnings`]: { last_day_atomic: "0", items } });
  const day = await screen.findByText("Dec 28, 2026", { selector: "dt" });
  expect(day.nextElementSibling?.textContent).toBe("9.05034239 XEL");
});

test("a balance that waits after a reset says where it will go, and when", async () => {
  open({ [PATH]: { ...MINER, wallet_payouts_from_ms: Date.UTC(2031, 5, 15) } });
  await screen.findByText(
    /the balance is paid to that wallet from .*2031.*contact the pool operator/,
  );
});

test("an operator’s credit says until when it waits", async () => {
  const waiting = { amount_atomic: "500000000", until_ms: Date.UTC(2031, 5, 15) };
  open({ [PATH]: { ...MINER, waiting } });
  await screen.findByText(/that an operator credited waits until .*2031/);
});

test("a solo miner sees its own effort", async () => {
  open({ [PATH]: { ...MINER, scheme: "solo", round_effort: "1.530000" } });
  await screen.findByText(/Your effort so far is 153%/);
});

test("a referral code is offered only where an owner can apply it", async () => {
  captureInvitation(`?ref=${CODE}`);
  open({ "/api/v1/referral-codes/": { is_valid: true, applies_at_login: true } });
  await card("Unpaid");
  expect(screen.queryByText(CODE)).toBeNull();
  fireEvent.mouseDown(screen.getByText("Settings", { selector: "[role=tab]" }));
  await screen.findByText(CODE);
});

test("a banned worker's page gives the end and the reason", async () => {
  open({}, `/${RECORDED.worker}`);
  await screen.findByText(/^This worker is banned until .*\d.*\. Reason: Suspected botnet$/);
});

test.each([
  ["address", "", PATH, miner.unknown.title],
  ["worker", "/absent", `${PATH}/workers/absent`, worker.missing],
])("an unknown %s stays explained while the page refreshes", async (_, suffix, path, text) => {
  const respond = vi.fn<() => unknown>(() => 404);
  const queryClient = open({ [path]: respond }, suffix);
  const explanation = await screen.findByText(text);
  respond.mockReturnValue(new Promise(() => {}));
  await act(async () => {
    void queryClient.invalidateQueries();
    // Observers are notified in order, so the page has been told of the request after this.
    await new Promise<void>((resolve) => notifyManager.schedule(resolve));
  });
  expect(queryClient.isFetching()).toBeGreaterThan(0);
  expect(explanation.isConnected).toBe(true);
});

test("on a phone, the chart and its buttons follow the workers", async () => {
  const media = vi.spyOn(globalThis, "matchMedia").mockImplementation(
    (query) =>
      ({
        matches: query.includes("max-width"),
        addEventListener() {},
        removeEventListener() {},
      }) as never,
  );
  onTestFinished(() => media.mockRestore());
  open();
  const tabs = await screen.findByRole("tablist");
  const chart = screen.getByRole("heading", { name: home.chart });
  expect(tabs.compareDocumentPosition(chart)).toBe(Node.DOCUMENT_POSITION_FOLLOWING);
});

test.each([
  ["0", false],
  ["5", true],
])("with earnings of %s, the daily panel is shown: %s", async (earned_atomic, isShown) => {
  const items = [{ start_ms: 0, earned_atomic }];
  const queryClient = open({ [`${PATH}/earnings`]: { items } });
  await screen.findByRole("tablist");
  await waitFor(() => expect(queryClient.isFetching()).toBe(0));
  await waitFor(() =>
    expect(screen.queryByRole("heading", { name: miner.daily.title }) !== null).toBe(isShown),
  );
});
