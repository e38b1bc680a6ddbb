// The remembered referral code, once the pool has confirmed it.

import { useQuery } from "@tanstack/react-query";
import { client, dataOf } from "./client";
import { useInvitation } from "./invitation";

/** `referral` is null without a code and for one that the pool does not know. */
export function useReferral() {
  const code = useInvitation();
  const { data, isLoading } = useQuery({
    queryKey: ["referral-code", code],
    changesWith: ["settings"],
    queryFn: ({ signal }) => {
      const params = { path: { code: code ?? "" } };
      return dataOf(client.GET("/api/v1/referral-codes/{code}", { params, signal }));
    },
    enabled: code !== null,
    staleTime: 60_000,
  });
  const referral = data?.is_valid ? code : null;
  return { referral, isLoading };
}
