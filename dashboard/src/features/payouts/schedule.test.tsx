import { render } from "@testing-library/react";
import { expect, test } from "vitest";
import type { Pool } from "@/api/types";
import { Schedule } from "./schedule";

const first = { transfer_atomic: "150000000" };
const second = { transfer_atomic: "225000000" };

function textOf(open: object) {
  const payouts = { ...open, queue: { amount_atomic: "0", miners: 0 } };
  const pool = { payouts, node: { now_ms: 0 } } as unknown as Pool;
  return render(<Schedule pool={pool} />).container.textContent;
}

test("the amount in progress is that of all open payouts", () => {
  expect(textOf({ open: first, open_payouts: [first, second] })).toContain("3.75");
});

test("an older node's only open payout is shown", () => {
  expect(textOf({ open: first })).toContain("1.5");
});
