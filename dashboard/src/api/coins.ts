// The coins of the pool.

import { queryOptions, useQuery } from "@tanstack/react-query";
import { type Coin, coin } from "@/lib/coin";
import { client, dataOf } from "./client";

export const coinsQuery = queryOptions({
  queryKey: ["coins"],
  changesWith: ["coins"],
  queryFn: ({ signal }) => dataOf(client.GET("/api/v1/coins", { signal })),
  staleTime: 300_000,
});

/** The summary of a coin other than the page's. */
export const otherPoolQuery = (name: string) =>
  queryOptions({
    queryKey: ["coins", name, "pool"],
    changesWith: ["coins", "averages"],
    // Every coin has the documented endpoints under its own prefix.
    queryFn: ({ signal }) =>
      dataOf(client.GET(`/api/v1/coins/${name}/pool` as "/api/v1/pool", { signal })),
  });

/** Empty until the list has arrived. */
export function useCoins(): readonly Coin[] {
  return useQuery(coinsQuery).data?.coins ?? [];
}

/** Why the pool no longer mines the page's coin, if it has closed it. */
export function useClosure() {
  return useCoins().find(({ name }) => name === coin.name)?.closure ?? null;
}
