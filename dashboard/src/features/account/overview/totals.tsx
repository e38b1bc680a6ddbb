import type { FollowedAddress } from "@/api/account";
import { usePrice } from "@/api/price";
import { formatShortAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { funds } from "@/lib/messages/funds";
import { overview as messages } from "@/lib/messages/overview";
import { formatCount, hashrate } from "@/lib/number";
import { cx } from "@/ui/cx";
import { Breakdown, FigureCard } from "@/ui/figure-card";
import { Amount } from "@/ui/pool/amount";
import { Fiat } from "@/ui/pool/fiat";
import { fundsOf } from "@/ui/pool/funds";

type Miner = NonNullable<FollowedAddress["miner"]>;

/** The sums of what the miner page shows for each address. */
export function Totals({ items }: { items: FollowedAddress[] | undefined }) {
  const price = usePrice();
  const miners = items?.flatMap(({ miner }) => miner ?? []);
  const sum = (of: (miner: Miner) => number) =>
    (miners ?? []).reduce((all, one) => all + of(one), 0);
  const rate = miners && hashrate(sum(({ hashrates }) => hashrates.ten_minutes));
  const online = formatCount(miners && sum(({ workers }) => workers.active));
  const offline = sum(({ workers }) => workers.offline);
  const { atomic } = fundsOf(miners);
  const figure = (amount: bigint) => ({
    value: miners && formatShortAmount(amount),
    unit: coin.symbol,
    note: <Fiat atomic={miners && amount} price={price} />,
  });
  const row = (label: string, amount: bigint | null) => ({
    label,
    value: miners && amount !== null ? <Amount atomic={amount} short /> : "–",
  });
  return (
    <div className="grid gap-5 max-sm:gap-3 md:grid-cols-3">
      <FigureCard label={messages.hashrate} value={rate?.value} unit={rate?.unit}>
        <Breakdown
          rows={[
            { label: messages.online, value: online },
            {
              label: messages.offline,
              value: (
                <span className={cx(offline > 0 && "font-semibold text-bad")}>
                  {formatCount(miners && offline)}
                </span>
              ),
            },
          ]}
        />
      </FigureCard>
      <FigureCard label={funds.unpaid} {...figure(atomic.unpaid)} isPrimary>
        <Breakdown
          rows={[
            row(funds.confirming, atomic.confirming),
            row(funds.ready, atomic.ready),
            row(funds.sending, atomic.sending),
          ]}
        />
      </FigureCard>
      <FigureCard label={funds.paid} {...figure(atomic.paid)}>
        <Breakdown rows={[row(messages.estimate, estimateOf(miners ?? []))]} />
      </FigureCard>
    </div>
  );
}

/** Null while the pool has no estimate, which is not the same as an estimate of zero. */
function estimateOf(miners: Miner[]): bigint | null {
  const estimates = miners.flatMap(({ estimated_day_atomic }) => estimated_day_atomic ?? []);
  return estimates.length === 0 ? null : estimates.reduce((all, one) => all + BigInt(one), 0n);
}
