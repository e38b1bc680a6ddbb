// Public queries for fee tiers, credits and bonuses.

import { infiniteQueryOptions, queryOptions, useQuery } from "@tanstack/react-query";
import { client, dataOf } from "./client";
import { historyQuery, PAGE_ROWS, poolQuery } from "./queries";
import type { components } from "./schema";

type Schemas = components["schemas"];
export type Incentives = Schemas["At_PoolIncentives"];
export type MinerIncentives = Schemas["At_MinerIncentives"];
export type BonusTerms = Schemas["BonusTerms"];
export type AnnouncedBonus = Schemas["AnnouncedBonus"];
export type PastBonus = Schemas["PastBonus"];
export type Standing = Schemas["Standing"];
export type DayCredit = Schemas["DayCredit"];
export type FullCredit = Schemas["FullCredit"];
export type OwnReferral = Schemas["OwnReferral"];

const OF_MINER = "/api/v1/miners/{address}";

export const incentivesQuery = queryOptions({
  queryKey: ["incentives"],
  changesWith: ["settings", "coins", "funds", "history"],
  queryFn: ({ signal }) => dataOf(client.GET("/api/v1/incentives", { signal })),
});

export function useHasIncentives(): boolean {
  const { data } = useQuery({ ...poolQuery, select: ({ settings }) => settings?.has_incentives });
  return data === true;
}

/** The current rules. No request is sent if the pool has no incentives. */
export function useIncentives(): { incentives: Incentives | undefined; isLoading: boolean } {
  const enabled = useHasIncentives();
  const { data, isFetched } = useQuery({ ...incentivesQuery, enabled });
  return { incentives: enabled ? data : undefined, isLoading: enabled && !isFetched };
}

export const bonusesQuery = historyQuery(["bonuses"], ["settings", "funds"], (query, signal) =>
  dataOf(client.GET("/api/v1/bonuses", { params: { query }, signal })),
);

export const bonusProofQuery = (day: number) =>
  infiniteQueryOptions({
    queryKey: ["bonuses", day],
    changesWith: ["settings", "averages"],
    initialPageParam: null as string | null,
    queryFn: ({ pageParam, signal }) => {
      const query = {
        limit: PAGE_ROWS,
        ...(pageParam === null ? {} : { after: pageParam }),
      };
      const params = { path: { day }, query };
      return dataOf(client.GET("/api/v1/bonuses/{day}", { params, signal }));
    },
    getNextPageParam: (page) => page.next_after ?? null,
  });

export const minerIncentivesQuery = (address: string) =>
  queryOptions({
    queryKey: ["miner", address, "incentives"],
    changesWith: ["miner", "settings", "history"],
    queryFn: ({ signal }) =>
      dataOf(client.GET(`${OF_MINER}/incentives`, { params: { path: { address } }, signal })),
  });

export const creditsQuery = (address: string) =>
  historyQuery(["miner", address, "credits"], ["earnings", "history"], (query, signal) =>
    dataOf(client.GET(`${OF_MINER}/credits`, { params: { path: { address }, query }, signal })),
  );

export const minerBonusesQuery = (address: string) =>
  historyQuery(["miner", address, "bonuses"], ["earnings", "history"], (query, signal) =>
    dataOf(client.GET(`${OF_MINER}/bonuses`, { params: { path: { address }, query }, signal })),
  );
