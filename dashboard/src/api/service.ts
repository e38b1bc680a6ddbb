// Whether this pool has accounts, which is all that the public pages need to know.

import { queryOptions, useQuery } from "@tanstack/react-query";
import { client, dataOf, fetchFromOrigin } from "./client";

export const serviceQuery = queryOptions({
  queryKey: ["service"],
  changesWith: ["settings"],
  queryFn: ({ signal }) =>
    dataOf(client.GET("/api/v1/account/service", { signal, fetch: fetchFromOrigin })),
  staleTime: 60_000,
});

export function useHasAccounts(): boolean {
  return useQuery(serviceQuery).data?.state === "on";
}
