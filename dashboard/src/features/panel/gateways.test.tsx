import { fireEvent, screen, waitFor, within } from "@testing-library/react";
import { expect, test } from "vitest";
import { exportCsv } from "@/api/panel";
import { renderPanel, submit } from "@/testing/panel";
import { recorded } from "@/testing/recorded";
import { serve } from "@/testing/render";
import { Payouts } from "./payouts";

const STATUS = recorded("/admin/v1/gateways");
const SALE = { ...STATUS.open_sales[0], id: 7, key: "rp-key" };

function show(open_sales: object[], refunded_sales: object[] = []) {
  const budget = { ...STATUS.budget, bought_atomic: "0" };
  return renderPanel(<Payouts />, {
    "/admin/v1/status": { open_payouts: [], payouts_paused_reason: null, pauses: [] },
    "/admin/v1/gateways": { ...STATUS, gateways: [], open_sales, refunded_sales, budget },
    "POST /admin/v1/sales/": { change: "gateway_changed", title: "Gateway or payment changed" },
  });
}

test("a pool without gateways has no tab for them", async () => {
  const { queryClient } = show([]);
  await screen.findByText("Payouts are running");
  await waitFor(() => expect(queryClient.isFetching()).toBe(0));
  const tabs = screen.getAllByRole("tab").map((tab) => tab.textContent);
  expect(tabs).toEqual(["History", "Next payout", "Holds"]);
});

test("a payment that awaits approval comes first, and is approved without a reason", async () => {
  const { posted } = show([SALE]);
  fireEvent.click(await screen.findByText("Approve"));
  expect(screen.getAllByRole("region")[0]?.textContent).toContain("PayPal #7");
  await submit("");
  await screen.findByText("Gateway or payment changed");
  expect(posted("/sales/approve")).toEqual([{ sale_id: 7, reason: "Approved in the panel" }]);
});

test("an approval shows the price of the payment beside the current one", async () => {
  show([{ ...SALE, price_nano: "142500000000" }]);
  fireEvent.click(await screen.findByText("Approve"));
  const price = (name: string) => screen.getByText(name).nextElementSibling?.textContent;
  expect(["Price of this payment", "Current price"].map(price)).toEqual(["142.5 USD", "100 USD"]);
});

test("an unknown sale shows its key and is returned only while it is unknown", async () => {
  const { posted } = show([{ ...SALE, status: "unknown", awaits_approval: false }]);
  fireEvent.click(await screen.findByText("Return"));
  expect(screen.queryByText("Reject")).toBeNull();
  within(screen.getByLabelText("Return payment 7")).getByText("rp-key");
  expect(screen.getByLabelText<HTMLInputElement>("Reason").required).toBe(true);
  await submit("not listed");
  await screen.findByText("Gateway or payment changed");
  expect(posted("/sales/resolve")).toEqual([
    { sale_id: 7, from: "unknown", to: "returned", reason: "not listed" },
  ]);
});

test("a refunded sale lists its unsettled amounts and has no button", async () => {
  const refunds = [
    { amount: "1.00", settled_at_ms: 5 },
    { amount: "12.34", settled_at_ms: null },
  ];
  show([], [{ ...SALE, status: "paid", refunds }]);
  const row = (await screen.findByText("12.34 USD")).closest("tr") as HTMLElement;
  expect(within(row).queryByRole("button")).toBeNull();
  screen.getByText(/raftpool gateway settle/);
});

test("the export joins all parts", async () => {
  const parts = [
    { csv: "a\n", next_before: 9 },
    { csv: "", next_before: 4 },
    { csv: "b\n", next_before: null },
  ];
  serve({ "/admin/v1/sales/export": () => parts.shift() });
  expect(await exportCsv("sales", { month: "2026-11" })).toBe("a\nb\n");
});
