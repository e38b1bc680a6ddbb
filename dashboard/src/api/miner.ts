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
    queryFn: ({ signal }) =>
      dataOf(client.GET(`${OF_MINER}/earnings`, { params: { path: { address } }, signal })),
  });

export const minerSalesQuery = (address: string) =>
  historyQuery(["miner", address, "sales"], (query, signal) =>
    dataOf(client.GET(`${OF_MINER}/sales`, { params: { path: { address }, query }, signal })),
  );
