import { screen } from "@testing-library/react";
import { afterEach, expect, test, vi } from "vitest";
import { pageOf } from "@/testing/incentives";
import { OF_OWNED, OWNED } from "@/testing/owner";
import { renderPage, serve } from "@/testing/render";
import { StatementTab } from "./statement-tab";

vi.mock("@/lib/clock", () => ({
  poolNow: () => Date.UTC(2031, 0, 1),
  setPoolTime: () => {},
}));

afterEach(() => vi.unstubAllGlobals());

test("yearly statements are offered for the pool's current and previous year", async () => {
  const line = { index: 1, time_ms: 0, kind: "work_paid", own_amounts: { balances: "12345" } };
  serve({ [OF_OWNED]: pageOf(line) });
  renderPage(<StatementTab address={OWNED} />);
  for (const year of [2031, 2030]) {
    const link = await screen.findByRole("link", { name: `Yearly statement for ${year} (CSV)` });
    expect(link.getAttribute("href")).toBe(`/api/v1/miners/${OWNED}/yearly.csv?year=${year}`);
    expect(link.hasAttribute("download")).toBe(true);
  }
});
