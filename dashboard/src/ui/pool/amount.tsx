import { formatAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";

/** An amount to the atomic unit, for whoever checks it by hand. */
export function Amount({ atomic }: { atomic: string | bigint }) {
  return (
    <span className="whitespace-nowrap">
      {formatAmount(atomic, { digits: coin.decimals })}{" "}
      <span className="text-muted">{coin.symbol}</span>
    </span>
  );
}
