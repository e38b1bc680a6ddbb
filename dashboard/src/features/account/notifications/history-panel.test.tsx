import { screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { loadAdapter, selectCoin } from "@/lib/coin";
import { DOZEN, only } from "@/testing/coins";
import { renderPage, serve } from "@/testing/render";
import { HistoryPanel } from "./history-panel";

test("each notification shows the amount in its own coin", async () => {
  selectCoin(DOZEN, await loadAdapter(DOZEN.name));
  const items = [null, "dozen"].map((coin, id) => ({
    id,
    coin,
    kind: "payout_sent",
    state: "sent",
    subjects: [],
    amount_atomic: "150000000",
    due_at_ms: null,
    raised_at_ms: 0,
  }));
  serve({
    "/api/v1/coins": only("/api/v1/coins", [DOZEN]),
    "/api/v1/coins/dozen/account/notices": { items },
  });
  renderPage(<HistoryPanel />);
  expect(await screen.findByText("1.50 XEL")).toBeTruthy();
  expect(await screen.findByText("0.00015 DZN")).toBeTruthy();
});
