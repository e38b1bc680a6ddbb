import { act, render } from "@testing-library/react";
import { afterEach, expect, test, vi } from "vitest";
import type { Pool } from "@/api/types";
import { Schedule, Totals } from "./schedule";

afterEach(() => vi.useRealTimers());

const first = { transfer_atomic: "150000000" };
const second = { transfer_atomic: "225000000" };

function textOf(open: object) {
  const payouts = { open_payouts: [], ...open, queue: { amount_atomic: "0", miners: 0 } };
  const pool = { accounts: {}, payouts, node: { now_ms: 0 } } as unknown as Pool;
  return render(<Schedule pool={pool} />).container.textContent;
}

test("the amount in progress is that of all open payouts", () => {
  expect(textOf({ open_payouts: [first, second] })).toContain("3.75");
});

test("the next payout is never in the past", () => {
  vi.useFakeTimers({ now: 0 });
  const payouts = { next_earliest_at_ms: 5_000, queue: { amount_atomic: "1", miners: 1 } };
  const { container } = render(<Schedule pool={{ accounts: {}, payouts } as Pool} />);
  expect(container.textContent).toContain("in 5\u00a0s");
  act(() => vi.advanceTimersByTime(8_000));
  expect(container.textContent).toContain("Earliest next payoutnow");
});

test("no payout is announced while nobody is queued", () => {
  expect(textOf({})).toContain("Earliest next payout–");
});

test("the paid total includes payments in a currency", () => {
  const accounts = {
    paid_atomic: "10000000000",
    sold_atomic: "2500000000",
    liabilities_atomic: "0",
  };
  const { container } = render(<Totals pool={{ accounts } as Pool} />);
  expect(container.textContent).toBe(
    "The pool has paid miners 125.00 XEL and owes them 0.00 XEL, not counting rewards that are still confirming.",
  );
});

test("a pool that hides its miners shows their earnings and counts, and no amount of zero", () => {
  const accounts = { paid_atomic: null, sold_atomic: null, miners_atomic: "12500000000" };
  const payouts = {
    open_payouts: [{ transfer_atomic: null, payees: 2 }],
    queue: { amount_atomic: null, miners: 3 },
  };
  const pool = { accounts, payouts } as Pool;
  expect(render(<Totals pool={pool} />).container.textContent).toMatch(/^Miners have earned 125/);
  expect(render(<Schedule pool={pool} />).container.textContent).toContain(
    "Sending2 addressesQueued3 addresses",
  );
});
