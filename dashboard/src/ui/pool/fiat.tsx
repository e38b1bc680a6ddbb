import { toCoins } from "@/lib/amount";
import { currentPrice, formatFiat, formatPrice, type Price, toFiat } from "@/lib/fiat";
import { fiat } from "@/lib/messages/fiat";
import { cx } from "../cx";
import { useNow } from "../when";

/** The fiat value of an amount; nothing without an amount or a current price. */
export function Fiat({
  atomic,
  price,
  className,
}: {
  atomic: string | bigint | null | undefined;
  price: Price | null;
  className?: string;
}) {
  const current = currentPrice(price, useNow());
  if (current === null || atomic === null || atomic === undefined) return null;
  return (
    <span
      title={fiat.rate(formatPrice(current))}
      className={cx("whitespace-nowrap text-[0.82rem] text-muted", className)}
    >
      {fiat.approximately(formatFiat(toFiat(toCoins(atomic), current), current.currency))}
    </span>
  );
}
