// A miner's earnings and its payments through gateways.

import { queryOptions } from "@tanstack/react-query";
import { client, dataOf } from "./client";
import { historyQuery } from "./queries";
import type { ResponseOf } from "./types";

const OF_MINER = "/api/v1/miners/{address}";

export type MinerSale = ResponseOf<ReturnType<typeof minerSalesQuery>>["items"][number];

export const minerEarningsQuery = (address: string) =>
  queryOptions({
    queryKey: ["miner", address, "earnings"],
    changesWith: ["earnings", "funds"],
    queryFn: ({ signal }) =>
      dataOf(client.GET(`${OF_MINER}/earnings`, { params: { path: { address } }, signal })),
  });

/** The sum over several addresses, one request at a time; null if that of any is unknown. */
export const lastDayQuery = (addresses: readonly string[]) =>
  queryOptions({
    queryKey: ["last-day", addresses],
    changesWith: ["earnings", "funds"],
    queryFn: async ({ client: cache }) => {
      let sum = 0n;
      for (const address of addresses) {
        const { last_day_atomic } = await cache.fetchQuery(minerEarningsQuery(address));
        if (last_day_atomic === null) return null;
        sum += BigInt(last_day_atomic);
      }
      return String(sum);
    },
  });

export const minerSalesQuery = (address: string) =>
  historyQuery(["miner", address, "sales"], ["miner", "payments"], (query, signal) =>
    dataOf(client.GET(`${OF_MINER}/sales`, { params: { path: { address }, query }, signal })),
  );
