// Estimates a payout's network fee from past payouts.

type Paid = { fee_atomic: string | null; payees: number };

/** The fee per payee, in atomic units, of the newest payout with a known non-zero fee. */
export function feeOfPayee(payouts: readonly Paid[]): number | null {
  const newest = payouts.find(({ fee_atomic, payees }) => fee_atomic !== null && payees > 0);
  return newest ? Number(newest.fee_atomic) / newest.payees : null;
}

/** The fee as a fraction of the amount. */
export function feePart(fee_atomic: number | null, amount_atomic: bigint): number | null {
  if (fee_atomic === null || amount_atomic <= 0n) return null;
  return Math.min(1, fee_atomic / Number(amount_atomic));
}
