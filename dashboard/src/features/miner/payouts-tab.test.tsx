import { fireEvent, screen, waitFor } from "@testing-library/react";
import { expect, test } from "vitest";
import { RECORDED, recorded } from "@/testing/recorded";
import { type MockResponses, renderPage, serve } from "@/testing/render";
import { column } from "@/testing/table";
import PayoutsTab from "./payouts-tab";

const [PAYOUT] = recorded("/api/v1/miners/{address}/payouts").items;
const [SALE] = recorded("/api/v1/miners/{address}/sales").items;
const payout = (reserved_at_ms: number) => ({
  ...PAYOUT,
  payout: { ...PAYOUT?.payout, reserved_at_ms, tx_hash: null },
  transfer_atomic: `${reserved_at_ms}00000000`,
});
const sale = (reserved_at_ms: number, provider: string) => ({
  ...SALE,
  reserved_at_ms,
  provider,
  amount_atomic: `${reserved_at_ms}00000000`,
});

function show(payouts: MockResponses[string], sales: MockResponses[string]) {
  const path = `/api/v1/miners/${RECORDED.address}`;
  serve({ [`${path}/payouts`]: payouts, [`${path}/sales`]: sales });
  renderPage(<PayoutsTab address={RECORDED.address} />);
}

test("payouts and gateway payments form one history, which has no gaps between pages", async () => {
  const pages = [
    { items: [payout(5), payout(3)], next_before: 3 },
    { items: [payout(2)], next_before: null },
  ];
  show(() => pages.shift(), { items: [sale(4, "paypal"), sale(1, "stripe")], next_before: null });
  const older = await screen.findByText("Show older");
  expect(column("Method")).toEqual(["Wallet", "PayPal", "Wallet"]);
  fireEvent.click(older);
  await waitFor(() => expect(column("Method").slice(3)).toEqual(["Wallet", "Stripe"]));
  expect(column("Amount")).toEqual([5, 4, 3, 2, 1].map((coins) => `${coins}.00000000 XEL`));
});

test("a payout has its date and its exact amount", async () => {
  const at_ms = new Date(2026, 11, 28, 16, 13).getTime();
  const items = [{ ...payout(at_ms), transfer_atomic: "905034239" }];
  show({ items, next_before: null }, { items: [], next_before: null });
  await screen.findByText("9.05034239");
  screen.getByText("Dec 28, 2026, 4:13 PM");
});

test("half of a history is not shown as the whole", async () => {
  show({ items: [payout(1)], next_before: null }, 503);
  await screen.findByRole("alert");
  expect(column("Method")).toEqual([]);
});
