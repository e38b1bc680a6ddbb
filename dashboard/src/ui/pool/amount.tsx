import { formatAmount, formatShortAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";

/** An amount with its symbol: exact to the atomic unit, unless it is a `short` estimate. */
export function Amount({
  atomic,
  short = false,
}: {
  atomic: string | bigint | null;
  short?: boolean;
}) {
  if (atomic === null) return "–";
  const exact = formatAmount(atomic, { isPadded: true });
  return (
    <span className="whitespace-nowrap" title={short ? exact : undefined}>
      {short ? formatShortAmount(atomic) : exact} <span className="text-muted">{coin.symbol}</span>
    </span>
  );
}
