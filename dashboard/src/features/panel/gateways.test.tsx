import { fireEvent, screen, waitFor, within } from "@testing-library/react";
import { afterEach, expect, test, vi } from "vitest";
import { exportSales } from "@/api/panel";
import { renderPage, serve } from "@/testing/render";
import { Changes } from "./change";
import { Gateways } from "./gateways";
import { edited, type Field, textOf } from "./setting-fields";

afterEach(() => vi.unstubAllGlobals());

const SALE = {
  id: 7,
  address: "xet:carol",
  provider: "paypal",
  status: "unknown",
  amount_atomic: "200000000",
  currency: "USD",
  net: "96.77",
  key: "rp-key",
  approvals: [],
};

function show(open_sales: object[], refunded_sales: object[] = []) {
  const asked = serve({
    "/admin/v1/gateways": {
      gateways: [],
      open_sales,
      refunded_sales,
      budget: { bought_atomic: "0" },
    },
    "/admin/v1/sales": { items: [] },
    "POST /admin/v1/sales/resolve": { change: "gateway_changed" },
  });
  const operator = {
    name: "olga",
    role: "owner" as const,
    has_second_factor: true,
    setting_fields: [],
    site_url: null,
    may_post: ["approve", "reject", "resolve"].map((verb) => `/admin/v1/sales/${verb}`),
    now_ms: 0,
  };
  const page = (
    <Changes operator={operator}>
      <Gateways />
    </Changes>
  );
  return { asked, ...renderPage(page) };
}

test("a pool without gateways shows nothing", async () => {
  const { asked, queryClient, container } = show([]);
  await waitFor(() => expect([asked.length, queryClient.isFetching()]).toEqual([1, 0]));
  expect(container.textContent).toBe("");
});

test("an unknown sale shows its key and is returned only while it is unknown", async () => {
  const { asked } = show([SALE]);
  fireEvent.click(await screen.findByText("Return"));
  expect(screen.queryByText("Reject")).toBeNull();
  const dialog = within(screen.getByLabelText("Return sale 7"));
  dialog.getByText("rp-key");
  fireEvent.change(dialog.getByLabelText("Reason"), { target: { value: "not listed" } });
  fireEvent.click(dialog.getByText("Return"));
  await screen.findByText("Gateway or sale changed");
  expect(asked.filter(({ method }) => method === "POST").map(({ body }) => body)).toEqual([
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
  expect(await exportSales("2026-11")).toBe("a\nb\n");
});

test("editing one term keeps the others and the settings that were shown", () => {
  const field: Field = { key: "gateway.spread_bps", label: "", input: { kind: "number", of: 2 } };
  const before = { gateway: { spread_bps: 200, currency: "USD" } };
  const { after } = edited([field], before, { [field.key]: "1.5" });
  expect(after).toEqual({ gateway: { spread_bps: 150, currency: "USD" } });
  expect(textOf(field, before)).toBe("2");
});
