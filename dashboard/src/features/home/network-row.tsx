import { useQuery } from "@tanstack/react-query";
import { networkQuery } from "@/api/queries";
import type { Pool } from "@/api/types";
import { coin } from "@/lib/coin";
import { currentPrice, formatPrice } from "@/lib/fiat";
import { home } from "@/lib/messages";
import { formatCount, formatHashrate, formatScaled } from "@/lib/number";
import { useNow } from "@/ui/when";

/** The state of the chain. The price comes last, because not every pool has one. */
export function NetworkRow({ pool }: { pool: Pool | undefined }) {
  const { network } = home;
  const { data } = useQuery(networkQuery);
  // It is refreshed more often than the network's data.
  const template = pool?.node.template;
  const price = currentPrice(pool?.price, useNow());
  const figures = {
    [network.hashrate]: formatHashrate(data?.hashrate),
    [network.difficulty]: formatScaled(template?.network_difficulty),
    // A template is for the next block.
    [network.height]: formatCount(template && template.height - 1),
    ...(price && { [network.price(coin.symbol)]: formatPrice(price) }),
  };
  return (
    <dl className="panel grid grid-cols-2 gap-y-2 py-2.5 text-sm md:grid-cols-4">
      {Object.entries(figures).map(([label, value]) => (
        <div key={label} className="flex gap-x-2 pl-5 max-lg:flex-col max-sm:pl-4">
          <dt className="text-muted">{label}</dt>
          <dd className="font-semibold">{value}</dd>
        </div>
      ))}
    </dl>
  );
}
