import { fireEvent, screen, waitFor, within } from "@testing-library/react";
import { expect, test } from "vitest";
import { renderPanel, submit } from "@/testing/panel";
import { problem } from "@/testing/render";
import { Payouts } from "./payouts";

function show(debit_atomic = "100000000", more = {}) {
  const payout = {
    id: 7,
    status: "reserved",
    awaits_approval: true,
    payees: 2,
    debit_atomic,
    transfer_atomic: "100000000",
    transfers: [],
    variants: [],
    approvals: [],
    approvals_needed: 1,
    ...more,
  };
  const status = {
    open_payouts: [payout],
    payouts_paused_reason: null,
    pauses: [],
  };
  const responses = {
    "/admin/v1/status": () => status,
    "/admin/v1/gateways": 404,
    "/admin/v1/payouts": { items: [] },
    "POST /admin/v1/payouts/approve": problem(409, "refused", "payout 7 is not open"),
  };
  const operator = { may_post: ["/admin/v1/payouts/approve"] };
  return { payout, ...renderPanel(<Payouts />, responses, { operator }) };
}

test("an approval targets the payout shown at the click, even if another is open by then", async () => {
  const { payout, queryClient, posted } = show();
  fireEvent.click(await screen.findByText("Approve"));
  expect(screen.queryByText("Reject")).toBeNull();
  payout.id = 8;
  await queryClient.invalidateQueries();
  await screen.findByText("Payout 8");
  await submit(" checked ");
  await within(screen.getByLabelText("Approve payout 7")).findByRole("alert");
  expect(posted("/payouts/approve")).toEqual([{ payout_id: 7, reason: "checked" }]);
});

test("a payout explains its fee, and its approval needs no reason", async () => {
  const { posted } = show("100025000");
  fireEvent.click(await screen.findByText("Approve"));
  expect(screen.getByLabelText("Payout 7").textContent).toContain("1.00025 XEL is debited");
  await submit("");
  const request = { payout_id: 7, reason: "Approved in the panel" };
  await waitFor(() => expect(posted("/payouts/approve")).toEqual([request]));
});

test("a payout lists its manual credits, also for a role that cannot reverse them", async () => {
  const credit = { index: 5, time_ms: 0, author: "ann", reason: "a gift", address: "xet:own" };
  const amounts = { amount_atomic: "90000000", part_atomic: "25000000" };
  show("100000000", { manual_credits: [{ ...credit, ...amounts }] });
  const list = await screen.findByLabelText("Manual credits in this payment");
  expect(list.textContent).toMatch(/0.25 XEL of 0.90 XEL credited to xet:own by ann.*a gift/);
  screen.getByText("An owner can reverse a credit.");
});

test("an approver first reads who moved how much from whom", async () => {
  const transfer = (address: string, amount: string) => ({
    address,
    debit_atomic: amount,
    transfer_atomic: amount,
  });
  const origin = { author: "<b>ann</b>", from_account: "mature", from_address: "xet:victim" };
  show("100000000", {
    transfers: [transfer("xet:large", "75000000"), transfer("xet:own", "25000000")],
    moved: [{ address: "xet:own", amount_atomic: "25000000", ...origin }],
  });
  const warning = "0.25 XEL of this was moved by <b>ann</b> from xet:victim to xet:own.";
  await screen.findByText(warning);
  const [, first, second] = screen.getAllByRole("row");
  expect(first?.textContent).toMatch(/xet:own.*0.25 XEL moved by an operator/);
  expect(second?.textContent).not.toContain("moved");
});

test("each pause has a button that ends only that one", async () => {
  const pauses = [
    { id: 7, kind: "audit", author: "node 1", reason: "a theft", since_ms: 0 },
    { id: 9, kind: "operator", author: "ann", reason: "nightly", since_ms: 0 },
  ];
  const responses = {
    "/admin/v1/status": { open_payouts: [], payouts_paused_reason: "a theft; nightly", pauses },
    "/admin/v1/gateways": 404,
    "/admin/v1/payouts": { items: [] },
    "POST /admin/v1/payouts/resume": problem(409, "refused", "not now"),
  };
  const operator = { may_post: ["/admin/v1/payouts/resume"] };
  const { posted } = renderPanel(<Payouts />, responses, { operator });
  await screen.findByText(/The audit/);
  fireEvent.click(screen.getAllByText("End pause")[1] as HTMLElement);
  await submit("done");
  await screen.findByRole("alert");
  expect(posted("/payouts/resume")).toEqual([{ pause_id: 9, reason: "done" }]);
});
