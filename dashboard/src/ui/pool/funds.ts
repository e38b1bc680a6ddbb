// A miner's funds, defined once for the miner page and for accounts.

import type { Miner } from "@/api/types";
import { formatShortAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { funds as words } from "@/lib/messages/funds";
import type { StatValue } from "../stat";

type Field = "balance_atomic" | "immature_atomic" | "in_flight_atomic" | "paid_atomic";
type Funds = Pick<Miner, Field> & Partial<Pick<Miner, "selling_atomic" | "sold_atomic">>;

/** A sale is a payout in another currency. */
function amountOf(funds: Funds, field: Field): bigint {
  const sales: Partial<Record<Field, string | undefined>> = {
    in_flight_atomic: funds.selling_atomic,
    paid_atomic: funds.sold_atomic,
  };
  return BigInt(funds[field]) + BigInt(sales[field] ?? 0);
}

/** The funds of one or more addresses. `pending` is what open payouts hold, or empty if nothing. */
export function fundsOf(miners: readonly Funds[] | undefined) {
  const sum = (field: Field) => (miners ?? []).reduce((all, one) => all + amountOf(one, field), 0n);
  const confirming = sum("immature_atomic");
  const ready = sum("balance_atomic");
  const sending = sum("in_flight_atomic");
  const paid = sum("paid_atomic");
  const stat = (label: string, atomic: bigint, note = ""): StatValue => ({
    label,
    value: miners && formatShortAmount(atomic),
    unit: coin.symbol,
    note,
  });
  const pending = sending ? words.inFlight(formatShortAmount(sending)) : "";
  return {
    atomic: { confirming, ready, sending, unpaid: confirming + ready + sending, paid },
    balance: stat(words.ready, ready),
    immature: stat(words.confirming, confirming),
    paid: stat(words.paid, paid, pending),
    pending,
  };
}
