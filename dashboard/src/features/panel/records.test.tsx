// What the panel shows follows the ledger, and calls each payment what it was.

import { act, fireEvent, screen, within } from "@testing-library/react";
import { expect, test } from "vitest";
import { PANEL_KEY } from "@/api/panel";
import { renderPanel, set } from "@/testing/panel";
import { recorded } from "@/testing/recorded";
import { Audit } from "./audit";
import { Branding } from "./branding";
import { Payouts } from "./payouts";
import { NextPayout } from "./simulation";

const RUNNING = { open_payouts: [], payouts_paused_reason: null, pauses: [] };

const rowWith = async (text: string) =>
  (await screen.findByText(text)).closest("tr")?.textContent ?? "";

test("a payout that was approved once and then rejected is neither approved nor sent", async () => {
  const payout = {
    payees: 1,
    transfer_atomic: "21000000000",
    reserved_at_ms: 0,
    approved_by: "ada",
  };
  const items = [
    { ...payout, id: 3, status: "released", is_rejected: false, stopped_by: null },
    { ...payout, id: 2, status: "released", is_rejected: true, stopped_by: "bea" },
    { ...payout, id: 1, status: "confirmed", is_rejected: false, stopped_by: null },
  ];
  renderPanel(<Payouts />, { "/admin/v1/status": RUNNING, "/admin/v1/payouts": { items } });
  expect(await rowWith("Payout 3")).toContain("Cancelled by the pool");
  expect(await rowWith("Payout 2")).toMatch(/^Payout 2RejectedRejected by bea1Not sent/);
  expect(await rowWith("Payout 1")).toMatch(/^Payout 1ConfirmedApproved by ada1210/);
});

test("a rejected sale pays nothing, and neither does a gateway while payouts are paused", async () => {
  const status = recorded("/admin/v1/gateways");
  const sale = { ...status.open_sales[0], id: 9, provider: "paypal", net: "14.11" };
  const rejected = { status: "returned", awaits_approval: false, is_rejected: true };
  const gateway = { ...status.gateways[0], provider: "paypal", paused_reason: null };
  renderPanel(
    <Payouts />,
    {
      "/admin/v1/status": { ...RUNNING, payouts_paused_reason: "audit" },
      "/admin/v1/gateways": { ...status, open_sales: [], gateways: [gateway] },
      "/admin/v1/sales": { items: [{ ...sale, ...rejected, rejected_by: "bea" }] },
    },
    { path: "/panel?tab=gateways" },
  );
  await screen.findByText("PayPal pays nothing while payouts are paused");
  const row = await rowWith("PayPal #9");
  expect(row).toMatch(/Not paid.*Rejected by bea/);
  expect(row).not.toContain("14.11");
});

test("a simulation runs only on request, and then follows the ledger", async () => {
  const run = { payees: [], left_out: [], left_out_counts: {}, obstacles: ["payouts are paused"] };
  const { queryClient, requests } = renderPanel(<NextPayout />, {
    "/admin/v1/payouts/simulation": () => run,
  });
  const simulate = await screen.findByText("Simulate");
  expect(requests).toEqual([]);
  fireEvent.click(simulate);
  await screen.findByText("payouts are paused");
  run.obstacles = ["the wallet is syncing"];
  await queryClient.invalidateQueries({ queryKey: PANEL_KEY });
  await screen.findByText("the wallet is syncing");
});

test("a list says how old it is once it is no longer polled", async () => {
  let index = 9;
  const page = () => ({
    items: [{ index: index--, title: "Hold placed", details: [], time_ms: 0 }],
    next_before: index,
  });
  renderPanel(<Audit />, { "/admin/v1/changes": page });
  await screen.findByText("Hold placed");
  expect(screen.queryByText("Refresh")).toBeNull();
  fireEvent.click(screen.getByRole("button", { name: /more/i }));
  expect((await screen.findByText("Refresh")).parentElement?.textContent).toMatch(/^Loaded /);
});

test.each(["/panel/audit", "/panel?q=alice"])("unsaved branding is not lost to %s", async (to) => {
  const { router } = renderPanel(<Branding />);
  await screen.findByLabelText("Pool name");
  set("Pool name", "Acme");
  act(() => router.history.push(to));
  fireEvent.click(within(await screen.findByRole("dialog")).getByText("Keep editing"));
  expect(screen.getByLabelText<HTMLInputElement>("Pool name").value).toBe("Acme");
});
