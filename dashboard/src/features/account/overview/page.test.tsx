import { screen, waitFor, within } from "@testing-library/react";
import { expect, test } from "vitest";
import { recorded } from "@/testing/recorded";
import { type MockResponses, renderPage, serve } from "@/testing/render";
import OverviewPage from "./page";

const API = "/api/v1/account";
const miner = (estimated_day_atomic: string | null) => ({
  ...recorded("/api/v1/miners/{address}"),
  hashrates: { ten_minutes: 1_500 },
  workers: { active: 2, offline: 1, rejects: {} },
  selling_atomic: "0",
  sold_atomic: "0",
  balance_atomic: "10000000",
  immature_atomic: "0",
  in_flight_atomic: "173500000",
  paid_atomic: "0",
  estimated_day_atomic,
  history: null,
});
const payout = {
  id: 4,
  reserved_at_ms: 2_000,
  status: "reserved",
  awaits_approval: true,
  transfer_atomic: "900000000",
};

function open(miners: object[], responses: MockResponses = {}) {
  const items = miners.map((one, place) => ({
    address: `xet:${place}`,
    miner: { ...one, address: `xet:${place}` },
  }));
  const requests = serve({
    [API]: { coins: [], addresses: items },
    [`${API}/addresses`]: { items },
    [`${API}/workers`]: { items: [] },
    [`${API}/series`]: { items: [], step_ms: 600_000 },
    [`${API}/earnings`]: { items: [{ start_ms: 0, work: "1", earned_atomic: "125000000" }] },
    [`${API}/payouts`]: { items: [{ payout, transfer_atomic: "346000000" }] },
    ...responses,
  });
  renderPage(<OverviewPage />);
  return requests;
}

const card = (name: string) => screen.getByRole("region", { name }).textContent;
const row = (label: string) =>
  screen.getByText(label, { selector: "dt" }).nextElementSibling?.textContent;

test("the totals cover all addresses, including funds in open payouts", async () => {
  open([miner("20000000"), miner("5000000")], {
    "/api/v1/miners/": { last_day_atomic: "7000000" },
  });
  await screen.findByText("3.67");
  expect(card("Hashrate")).toContain("3.00kH/s4 of 6 online");
  await waitFor(() => expect(card("Earned in 24 h")).toContain("0.14"));
  expect(["Confirming", "Ready", "Sending"].map(row)).toEqual(["0.00", "0.20", "3.47"]);
  expect(row("Daily, if nonstop")).toContain("0.25 XEL");
  expect(screen.getAllByText("1.835 XEL")).toHaveLength(2);
  await screen.findAllByText("1.25000000");
});

test("the totals have fiat values", async () => {
  const price = { currency: "USD", price_nano: "100000000000", expires_at_ms: 9e15 };
  const pool = { ...recorded("/api/v1/pool"), price };
  open([miner(null)], { "/api/v1/pool": pool });
  await waitFor(() => expect(card("Unpaid")).toContain("$183.50"));
});

test("recent payouts show the account's amounts, with PayPal among them by time", async () => {
  const sale = { id: 1, provider: "paypal", status: "paid", amount_atomic: "50000000" };
  const items = [3_000, 1_000].map((reserved_at_ms) => ({ ...sale, reserved_at_ms }));
  const requests = open([{ ...miner(null), sold_atomic: "100000000" }, miner(null)], {
    "/api/v1/miners/xet:0/sales": { items },
  });
  await screen.findAllByText("PayPal");
  const rows = within(screen.getByRole("region", { name: "Recent payouts" })).getAllByRole("row");
  expect(rows.slice(1).map(({ textContent }) => textContent)).toEqual([
    expect.stringMatching(/^PayPal.*0\.50000000 XELPaid$/),
    expect.stringMatching(/^Wallet.*3\.46000000 XELAwaiting approval$/),
    expect.stringMatching(/^PayPal/),
  ]);
  expect(requests.filter(({ path }) => path.endsWith("/sales"))).toHaveLength(1);
});

test("a missing estimate is not shown as zero", async () => {
  open([miner(null)]);
  await screen.findByText("1.835");
  expect(row("Daily estimate")).toContain("–");
});

test("an account without addresses is only asked to add one", async () => {
  const requests = open([]);
  await screen.findByText("No addresses yet");
  screen.getByLabelText("XELIS address");
  expect(requests.filter(({ path }) => /series|earnings|payouts/.test(path))).toEqual([]);
});
