import { render } from "@testing-library/react";
import { expect, test } from "vitest";
import type { Price } from "@/lib/fiat";
import { EarningsTable } from "./earnings-table";

function rows(price: Price | null, powerCost: number | null) {
  const estimates = [{ name: "pplns", fee_bps: 100, daily: 1_000_000_000n }];
  const { container } = render(<EarningsTable estimates={estimates} {...{ powerCost, price }} />);
  return [...container.querySelectorAll("tbody tr")].map(({ children }) =>
    [...children].map(({ textContent }) => textContent),
  );
}

test("profit is revenue minus the power cost, and needs both a price and a cost", () => {
  const price = { currency: "USD", price_nano: "50000000", expires_at_ms: 0 };
  expect(rows(price, 0.24)[0]?.[1]).toBe("10.00 XEL$0.50Profit $0.26");
  expect(rows(price, 2.4)[0]?.[2]).toBe("70.00 XEL$3.50Profit -$13.30");
  expect(rows(price, null)[0]?.[1]).toBe("10.00 XEL$0.50");
  expect(rows(null, 0.24)).toEqual([["PPLNS (1%)", "10.00 XEL", "70.00 XEL", "300.00 XEL"]]);
});
