import { screen } from "@testing-library/react";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { renderPage, serve } from "@/testing/render";
import { IncidentsPanel } from "./incidents-panel";

const response = (items: unknown[]) => ({
  "/api/v1/incidents": { index: 9, ledger_time_ms: 2, items, next_before: null },
});
const incident = (what: string, more: object) => ({
  index: what.length,
  time_ms: Date.now() - 120_000,
  what,
  payout_id: null,
  reason: null,
  ...more,
});

beforeEach(() => vi.useFakeTimers({ toFake: ["Date"] }));
afterEach(() => {
  vi.useRealTimers();
});

test("incidents are described with the pause reason and the payout", async () => {
  serve(
    response([
      incident("payouts_paused", { reason: "the daemon is on a fork" }),
      incident("payout_abandoned", { payout_id: 7 }),
    ]),
  );
  renderPage(<IncidentsPanel />);
  expect(await screen.findByText("Payouts paused")).toBeTruthy();
  screen.getByText("the daemon is on a fork");
  screen.getByText(/Payout 7/);
  expect(screen.getAllByText("2 min ago")).toHaveLength(2);
});

test("a settings change says what changed", async () => {
  const settings = [
    { key: "pplns_fee_bps", before: "90", after: "150" },
    { key: "schemes", before: "pplns,solo", after: "pplns" },
    { key: "incentives", before: null, after: null },
  ];
  serve(response([incident("settings_changed", { settings })]));
  renderPage(<IncidentsPanel />);
  await screen.findByText(/^PPLNS fee: 0\.9\s?% → 1\.5\s?%$/);
  screen.getByText("Reward schemes: PPLNS, Solo → PPLNS");
  screen.getByText("Rebates, referrals or bonus");
});

test("a pool without incidents shows an empty state", async () => {
  serve(response([]));
  renderPage(<IncidentsPanel />);
  expect(await screen.findByText("No events yet")).toBeTruthy();
});

test("a failed read shows an error and a retry button", async () => {
  serve({ "/api/v1/incidents": 503 });
  renderPage(<IncidentsPanel />);
  expect(await screen.findByRole("button", { name: /again/i })).toBeTruthy();
});

test("the panel reserves its space while loading", () => {
  serve({ "/api/v1/incidents": () => new Promise(() => {}) });
  const { container } = renderPage(<IncidentsPanel />);
  expect(container.textContent).not.toContain("No events yet");
});
