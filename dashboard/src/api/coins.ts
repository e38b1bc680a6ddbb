// The coins of the pool.

import { queryOptions, useQuery } from "@tanstack/react-query";
import type { Coin } from "@/lib/coin";
import { client, dataOf } from "./client";

export const coinsQuery = queryOptions({
  queryKey: ["coins"],
  queryFn: ({ signal }) => dataOf(client.GET("/api/v1/coins", { signal })),
  staleTime: 300_000,
});

/** Empty until the list has arrived. */
export function useCoins(): readonly Coin[] {
  return useQuery(coinsQuery).data?.coins ?? [];
}
