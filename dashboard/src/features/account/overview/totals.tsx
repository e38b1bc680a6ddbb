import type { FollowedAddress } from "@/api/account";
import { formatAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { overview as words } from "@/lib/messages/overview";
import { formatCount, hashrate } from "@/lib/number";
import { fundsOf } from "@/ui/pool/funds";
import { StatSheet } from "@/ui/stat";

type Miner = NonNullable<FollowedAddress["miner"]>;

/** The sums of what the miner page shows for each address. */
export function Totals({ items }: { items: FollowedAddress[] | undefined }) {
  const miners = items?.flatMap(({ miner }) => miner ?? []);
  const sum = (of: (miner: Miner) => number) =>
    (miners ?? []).reduce((all, one) => all + of(one), 0);
  const rate = miners && hashrate(sum(({ hashrates }) => hashrates.ten_minutes));
  const offline = sum(({ workers }) => workers.offline);
  const { balance, immature, paid } = fundsOf(miners);
  return (
    <StatSheet
      stats={[
        { label: words.hashrate, value: rate?.value, unit: rate?.unit },
        {
          label: words.workers,
          value: miners && formatCount(sum(({ workers }) => workers.active)),
          note: offline > 0 ? words.offline(formatCount(offline)) : "",
        },
        balance,
        immature,
        paid,
        {
          label: words.estimate,
          value: miners && formatAmount(estimateOf(miners), { digits: 4 }),
          unit: coin.symbol,
        },
      ]}
    />
  );
}

/** Null while the pool has no estimate, which is not the same as an estimate of zero. */
function estimateOf(miners: Miner[]): bigint | null {
  const estimates = miners.flatMap(({ estimated_day_atomic }) => estimated_day_atomic ?? []);
  return estimates.length === 0 ? null : estimates.reduce((all, one) => all + BigInt(one), 0n);
}
