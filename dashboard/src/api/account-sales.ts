// How an account's addresses are paid, and its sales to the pool.

import { queryOptions } from "@tanstack/react-query";
import { dataOf, doneOf } from "./client";
import { PRIVATE } from "./privacy";
import { privateClient as client } from "./private";
import { historyQuery } from "./queries";
import type { components } from "./schema";

const ACCOUNT = "/api/v1/account";
const ADDRESS = `${ACCOUNT}/addresses/{address}`;
const REFRESH_MS = 5_000;

type Schemas = components["schemas"];
export type Terms = Schemas["GatewayTerms"];
export type PayoutMethod = Schemas["PayoutMethod"];
export type Sale = Schemas["SaleReceipt"];

export const payoutMethodsQuery = queryOptions({
  queryKey: ["account", "payout-methods"],
  changesWith: "polling",
  meta: PRIVATE,
  queryFn: ({ signal }) => dataOf(client.GET(`${ACCOUNT}/payout-methods`, { signal })),
  refetchInterval: REFRESH_MS,
});

export const salesQuery = (address: string) => ({
  ...historyQuery(["account", "sales", address], "polling", (query, signal) =>
    dataOf(client.GET(`${ADDRESS}/sales`, { params: { path: { address }, query }, signal })),
  ),
  meta: PRIVATE,
  refetchInterval: REFRESH_MS,
});

export const saleQuery = (id: number) =>
  queryOptions({
    queryKey: ["account", "sale", id],
    changesWith: "polling",
    meta: PRIVATE,
    queryFn: ({ signal }) =>
      dataOf(client.GET(`${ACCOUNT}/sales/{id}`, { params: { path: { id } }, signal })),
    refetchInterval: ({ state }) => (state.data ? REFRESH_MS : false),
  });

export function chooseGateway(address: string, body: Schemas["ChoosePayoutMethod"]) {
  return doneOf(client.PUT(`${ADDRESS}/payout-method`, { params: { path: { address } }, body }));
}

export function chooseWallet(address: string) {
  return doneOf(client.DELETE(`${ADDRESS}/payout-method`, { params: { path: { address } } }));
}

export function startOnboarding(address: string, body: Schemas["StartOnboarding"]) {
  const params = { path: { address } };
  return dataOf(client.POST(`${ADDRESS}/stripe-onboarding`, { params, body }));
}
