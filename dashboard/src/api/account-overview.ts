// Totals for all addresses of an account.

import { keepPreviousData, queryOptions } from "@tanstack/react-query";
import { poolNow } from "@/lib/clock";
import { dataOf, client as publicClient } from "./client";
import { PRIVATE } from "./privacy";
import { privateClient as client } from "./private";
import type { SeriesStep } from "./queries";

const ACCOUNT = "/api/v1/account";

export const accountSeriesQuery = (step: SeriesStep, length_ms: number) =>
  queryOptions({
    queryKey: ["account", "series", step, length_ms],
    changesWith: ["account", "history"],
    meta: PRIVATE,
    queryFn: ({ signal }) => {
      const query = { step, since_ms: Math.floor(poolNow() - length_ms) };
      return dataOf(client.GET(`${ACCOUNT}/series`, { params: { query }, signal }));
    },
    placeholderData: keepPreviousData,
  });

export const accountEarningsQuery = queryOptions({
  queryKey: ["account", "earnings"],
  changesWith: ["account", "funds"],
  meta: PRIVATE,
  queryFn: ({ signal }) => dataOf(client.GET(`${ACCOUNT}/earnings`, { signal })),
});

export const accountPayoutsQuery = queryOptions({
  queryKey: ["account", "payouts"],
  changesWith: ["account", "miner", "payouts", "settings"],
  meta: PRIVATE,
  queryFn: ({ signal }) => dataOf(client.GET(`${ACCOUNT}/payouts`, { signal })),
});

/** An address's latest payments through gateways, which the account's payouts do not include. */
export const recentSalesQuery = (address: string, limit: number) =>
  queryOptions({
    queryKey: ["account", "recent-sales", address, limit],
    changesWith: ["miner"],
    meta: PRIVATE,
    queryFn: ({ signal }) => {
      const params = { path: { address }, query: { limit } };
      return dataOf(publicClient.GET("/api/v1/miners/{address}/sales", { params, signal }));
    },
  });
