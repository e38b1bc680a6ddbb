// The first page: what to do, how each coin is doing, and the nodes.

import { useQuery } from "@tanstack/react-query";
import { panelCoinsQuery, useRead } from "@/api/panel";
import { type Coin, coin } from "@/lib/coin";
import { overview as messages } from "@/lib/messages/panel-overview";
import { onlyDelayedProviders } from "@/lib/sale";
import { Banner } from "@/ui/banner";
import { PageTitle } from "@/ui/page-title";
import { Figures } from "./figures";
import { Nodes } from "./nodes";
import { Todo } from "./todo";

export function Overview() {
  const others = useQuery(panelCoinsQuery).data?.coins.filter(({ name }) => name !== coin.name);
  const coins = [coin, ...(others ?? [])];
  const { cluster, is_cut_off } = useHealth() ?? {};
  return (
    <>
      <PageTitle title={messages.title} />
      {is_cut_off && <Banner tone="bad">{messages.cutOff}</Banner>}
      {coins.map((each) => (
        <Outage key={each.name} of={each} />
      ))}
      <Todo coins={coins} />
      {coins.map((each) => (
        <Figures key={each.name} of={each} />
      ))}
      {cluster && <Nodes cluster={cluster} />}
    </>
  );
}

/** Nothing after a failed request: the cause may be an outage, which the last response denies. */
function useHealth(coinName = coin.name) {
  const { data, isError, failureCount } = useRead("/health", { coinName });
  return isError || failureCount > 0 ? undefined : data;
}

/** What a coin's miners experience. The to-do list has the causes. */
function Outage({ of }: { of: Coin }) {
  const health = useHealth(of.name);
  if (!health?.is_mining_stopped && !health?.are_payouts_delayed) return null;
  return (
    <Banner tone={health.is_mining_stopped ? "bad" : "warn"}>
      {health.is_mining_stopped && (
        <p className="font-semibold">{messages.stopped(of.display_name)}</p>
      )}
      {health.are_payouts_delayed && (
        <p className="font-semibold">
          {messages.delayed(of.display_name, onlyDelayedProviders(health.delayed_methods))}
        </p>
      )}
    </Banner>
  );
}
