import { render } from "@testing-library/react";
import { expect, test } from "vitest";
import type { Price } from "@/lib/fiat";
import { EarningsTable } from "./earnings-table";

function rows(price: Price | null, powerCost: number | null) {
  const { container } = render(<EarningsTable daily={1_000_000_000n} {...{ powerCost, price }} />);
  return [...container.querySelectorAll("tbody tr")].map(({ children }) =>
    [...children].map(({ textContent }) => textContent),
  );
}

test("profit is revenue minus the power cost, and needs both a price and a cost", () => {
  const price = { currency: "USD", price_nano: "50000000", expires_at_ms: 0 };
  expect(rows(price, 0.24)[0]).toEqual(["Day", "10.00 XEL", "$0.50", "$0.24", "$0.26"]);
  expect(rows(price, 2.4)[1]).toEqual(["Week", "70.00 XEL", "$3.50", "$16.80", "-$13.30"]);
  expect(rows(price, null)[0]).toEqual(["Day", "10.00 XEL", "$0.50"]);
  expect(rows(null, 0.24)[2]).toEqual(["30 days", "300.00 XEL"]);
});
