import { screen } from "@testing-library/react";
import { expect, test, vi } from "vitest";
import type { StatementLine } from "@/api/types";
import { RECORDED, recorded } from "@/testing/recorded";
import { renderPage, serve } from "@/testing/render";
import { column } from "@/testing/table";
import { StatementTab } from "./statement-tab";

vi.mock("@/lib/clock", () => ({
  poolNow: () => Date.UTC(2031, 0, 1),
  timed: (request: unknown) => request,
}));

const { address } = RECORDED;
const STATEMENT = recorded("/api/v1/miners/{address}/statement");
const lineOf = (kind: StatementLine["kind"]) =>
  STATEMENT.items.find((line) => line.kind === kind) as StatementLine;

async function show(items: StatementLine[]) {
  serve({ "/api/v1/miners/": { ...STATEMENT, items, balance_atomic: "5" } });
  renderPage(<StatementTab address={address} />);
  await screen.findByText("Balance");
}

test("a payment has its reference and status, and a block links to the miner's row", async () => {
  const block = { ...lineOf("block_settled"), block_height: 1_208 };
  await show([
    { ...lineOf("sale_reserved"), sale_id: 2, own_amounts: { mature: "-30", selling: "30" } },
    { ...lineOf("payout_confirmed"), payout_id: 7, own_amounts: { in_flight: "-20", paid: "20" } },
    { ...block, own_amounts: { mature: "55" } },
  ]);
  expect(column("Entry")).toEqual(["PayPal payment #2 Sending", "Payout #7 Paid", "Block 1,208"]);
  expect(column("Amount")).toEqual(["−0.00000030 XEL", "−0.00000020 XEL", "+0.00000055 XEL"]);
  expect(column("Balance")).toEqual(["0.00000005 XEL", "0.00000035 XEL", "0.00000055 XEL"]);
  expect(decodeURIComponent(screen.getByText("1,208").getAttribute("href") ?? "")).toBe(
    `/blocks/${block.block_hash}?miner=${address}`,
  );
});

test("a line has its pool fee, and a credit links to its calculation", async () => {
  const line = { ...lineOf("block_settled"), block_hash: null, fee_atomic: null };
  await show([
    { ...line, kind: "commissions_paid", day: 20_002 },
    { ...line, kind: "work_paid", fee_atomic: "1001" },
  ]);
  expect(column("Entry")).toEqual(["Referral commission Oct 6, 2024", "Shares credited"]);
  expect(screen.getByText("Oct 6, 2024").getAttribute("href")).toContain("view=fees");
  expect(column("Pool fee")).toEqual(["", "0.00001001 XEL"]);
});

test("an operator's actions have their own names", async () => {
  const line = { ...lineOf("block_settled"), block_hash: null, own_amounts: {} };
  await show([
    { ...line, kind: "payout_released", payout_id: 7, action: "payout_rejected" },
    { ...line, kind: "funds_moved", action: "credit_reversed" },
  ]);
  expect(column("Entry")).toEqual([
    "Payout #7 Rejected by the operator",
    "Credit reversed by the operator",
  ]);
});

test("yearly statements are offered for the pool's current and previous year", async () => {
  await show([lineOf("block_settled")]);
  for (const year of [2031, 2030]) {
    const link = screen.getByRole("link", { name: `Yearly statement for ${year} (CSV)` });
    expect(link.getAttribute("href")).toBe(`/api/v1/miners/${address}/yearly.csv?year=${year}`);
    expect(link.hasAttribute("download")).toBe(true);
  }
});
