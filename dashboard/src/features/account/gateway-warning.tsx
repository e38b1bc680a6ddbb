import { useQueries, useQuery } from "@tanstack/react-query";
import { otherPoolQuery, useCoins } from "@/api/coins";
import { poolQuery } from "@/api/queries";
import { coin } from "@/lib/coin";
import { entry } from "@/lib/messages/account";
import { providerNames } from "@/lib/sale";

/** Securing an account stops its gateway payouts in every coin, so every coin's providers count. */
export function GatewayWarning() {
  const others = useCoins().filter(({ name }) => name !== coin.name);
  const pools = [
    useQuery(poolQuery),
    ...useQueries({ queries: others.map(({ name }) => otherPoolQuery(name)) }),
  ];
  const providers = [...new Set(pools.flatMap(({ data }) => data?.settings?.providers ?? []))];
  if (providers.length === 0) return null;
  return <p className="text-sm">{entry.gatewaysStop(providerNames({ providers }))}</p>;
}
