// The first page: what to do, how each coin is doing, and the nodes.

import { useQuery } from "@tanstack/react-query";
import { panelCoinsQuery, useRead } from "@/api/panel";
import { coin } from "@/lib/coin";
import { overview as messages } from "@/lib/messages/panel-overview";
import { PageTitle } from "@/ui/page-title";
import { Figures } from "./figures";
import { Nodes } from "./nodes";
import { Todo } from "./todo";

export function Overview() {
  const others = useQuery(panelCoinsQuery).data?.coins.filter(({ name }) => name !== coin.name);
  const coins = [coin, ...(others ?? [])];
  const cluster = useRead("/health").data?.cluster;
  return (
    <>
      <PageTitle title={messages.title} />
      <Todo coins={coins} />
      {coins.map((each) => (
        <Figures key={each.name} of={each} />
      ))}
      {cluster && <Nodes cluster={cluster} />}
    </>
  );
}
