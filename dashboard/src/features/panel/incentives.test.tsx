import { screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { renderPage, serve } from "@/testing/render";
import { Cost } from "./incentives";

test("the forecast is requested until the node has read all miners", async () => {
  const cost = {
    fees_atomic: "800000000",
    rebates_atomic: "100000000",
    commissions_atomic: "0",
    pot_atomic: "50000000",
    total_atomic: "150000000",
    at_most_atomic: "400000000",
    miners: 900,
    miners_with_rebate: 7,
  };
  const costs = [null, null, cost];
  const requests = serve({
    "POST /admin/v1/settings/forecast": () => ({ cost: costs.shift(), miners_read: 1 }),
  });
  renderPage(<Cost settings={{ donation_bps: 1 }} />);
  const together = (await screen.findByText("Total")).parentElement;
  expect(together?.textContent).toMatch(/1\.50000000 XEL18\.75\s?%/);
  await screen.findByText("7 of 900");
  expect(requests.map(({ body }) => body)).toEqual(
    Array(3).fill({ settings: { donation_bps: 1 } }),
  );
});
