import { useQuery } from "@tanstack/react-query";
import { useClosure } from "@/api/coins";
import { networkQuery } from "@/api/queries";
import type { Network, Pool } from "@/api/types";
import { formatShortAmount, sumAtomic } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { dailyEarnings } from "@/lib/earnings";
import { currentPrice } from "@/lib/fiat";
import { home } from "@/lib/messages";
import { formatCount, formatPercent, hashrate, toNumber } from "@/lib/number";
import { Fiat } from "@/ui/pool/fiat";
import { StatSheet, type StatValue } from "@/ui/stat";
import { useNow, When } from "@/ui/when";
import { liveFigure, useTrouble } from "@/widgets/pool-trouble";

/** Always five figures, so that the columns do not move when the data arrives. */
export function PoolStats({ pool }: { pool: Pool | undefined }) {
  const { data: network, isPending } = useQuery(networkQuery);
  const price = currentPrice(pool?.price, useNow());
  const { stats } = home;
  const closure = useClosure();
  const { interruption } = useTrouble();
  const rate = pool && hashrate(liveFigure(pool.hashrate, interruption));
  const whole = toNumber(network?.hashrate);
  const earned = pool?.accounts.miners_atomic;
  const paid =
    earned ?? (pool && sumAtomic([pool.accounts.paid_atomic, pool.accounts.sold_atomic]));
  return (
    <StatSheet
      stats={[
        {
          label: stats.hashrate,
          value: rate?.value,
          unit: rate?.unit,
          note:
            pool && whole && !interruption
              ? stats.share(formatPercent(Math.min(1, pool.hashrate / whole)))
              : "",
        },
        {
          label: stats.miners,
          value: pool && formatCount(liveFigure(pool.active.miners, interruption)),
          note: pool && !interruption ? stats.workersNote(pool.active.workers) : "",
        },
        {
          label: stats.lastBlock,
          value: pool && <When at_ms={pool.last_block_found_at_ms} />,
          note: pool ? stats.found(formatCount(pool.totals.blocks)) : "",
        },
        {
          label: earned ? stats.earned : stats.paid,
          value: pool && formatShortAmount(paid),
          unit: coin.symbol,
          note: <Fiat atomic={paid} price={price} />,
        },
        earningsStat(isPending ? undefined : pool, closure ? undefined : network),
      ]}
    />
  );
}

/** A unit that is more than a thousandth of the network would itself change the difficulty. */
function earningsStat(pool: Pool | undefined, network: Network | undefined): StatValue {
  const [rate, unit] = (toNumber(network?.hashrate) ?? 0) >= 1e6 ? [1e3, "kH/s"] : [1, "H/s"];
  const scheme = pool?.settings?.schemes.find(({ is_default }) => is_default);
  const atomic = network && scheme ? dailyEarnings(rate, network, scheme) : null;
  return {
    label: home.stats.earnings,
    value: pool && formatShortAmount(atomic),
    unit: coin.symbol,
    note: pool && network ? home.stats.perRate(unit) : "",
  };
}
