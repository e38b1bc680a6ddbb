// A miner's funds, defined once for the miner page and for accounts.

import type { Miner } from "@/api/types";

type Field = "balance_atomic" | "immature_atomic" | "in_flight_atomic" | "paid_atomic";
type Funds = Pick<Miner, Field | "selling_atomic" | "sold_atomic">;

/** A sale is a payout in another currency. */
function amountOf(funds: Funds, field: Field): bigint {
  const sales: Partial<Record<Field, string>> = {
    in_flight_atomic: funds.selling_atomic,
    paid_atomic: funds.sold_atomic,
  };
  return BigInt(funds[field]) + BigInt(sales[field] ?? 0);
}

/** The funds of one or more addresses. */
export function fundsOf(miners: readonly Funds[] | undefined) {
  const sum = (field: Field) => (miners ?? []).reduce((all, one) => all + amountOf(one, field), 0n);
  const confirming = sum("immature_atomic");
  const ready = sum("balance_atomic");
  const sending = sum("in_flight_atomic");
  const paid = sum("paid_atomic");
  return {
    atomic: { confirming, ready, sending, unpaid: confirming + ready + sending, paid },
  };
}
