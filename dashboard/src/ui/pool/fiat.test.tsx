import { act, render } from "@testing-library/react";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Fiat } from "./fiat";

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

const usd = () => ({ currency: "USD", price_nano: "51200000", expires_at_ms: Date.now() + 5_000 });

test("a fiat value disappears from an open page when its price expires", () => {
  const { container, getByTitle } = render(<Fiat atomic="10000000000" price={usd()} />);
  expect(getByTitle("1 XEL = $0.0512").textContent).toBe("≈ $5.12");
  act(() => void vi.advanceTimersByTime(5_000));
  expect(container.textContent).toBe("");
});

test("a small value is not shown as zero, and an unknown one is not shown", () => {
  const text = (atomic: string | undefined, price: ReturnType<typeof usd> | null) =>
    render(<Fiat atomic={atomic} price={price} />).container.textContent;
  expect(text("1000000", usd())).toBe("≈ $0.00051");
  expect(text("0", usd())).toBe("≈ $0.00");
  expect(text(undefined, usd())).toBe("");
  expect(text("1000000", null)).toBe("");
});
