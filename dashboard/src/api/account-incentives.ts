// An account's private incentive data: its combined tier metrics and its commissions.

import { queryOptions } from "@tanstack/react-query";
import { dataOf, doneOf } from "./client";
import { PRIVATE } from "./privacy";
import { privateClient as client } from "./private";
import { historyQuery } from "./queries";
import type { ResponseOf } from "./types";

const ACCOUNT = "/api/v1/account";

export type AccountIncentives = ResponseOf<typeof accountIncentivesQuery>;
export type Owned = AccountIncentives["addresses"][number];

export const accountIncentivesQuery = queryOptions({
  queryKey: ["account", "incentives"],
  changesWith: ["account", "miner", "settings", "funds", "averages"],
  meta: PRIVATE,
  queryFn: ({ signal }) => dataOf(client.GET(`${ACCOUNT}/incentives`, { signal })),
});

export const commissionsQuery = {
  ...historyQuery(["account", "commissions"], ["funds"], (query, signal) =>
    dataOf(client.GET(`${ACCOUNT}/commissions`, { params: { query }, signal })),
  ),
  meta: PRIVATE,
};

export const fullCreditsQuery = (address: string) => ({
  ...historyQuery(["account", "credits", address], ["funds"], (query, signal) => {
    const params = { path: { address }, query };
    return dataOf(client.GET(`${ACCOUNT}/addresses/{address}/credits`, { params, signal }));
  }),
  meta: PRIVATE,
});

/** The first call creates the account's referral code. */
export function choosePayee(payee: string) {
  return dataOf(client.PUT(`${ACCOUNT}/referrer`, { body: { payee } }));
}

/** The message that names a new commission address, for the previous one's wallet to sign. */
export function requestPayeeChallenge(payee: string) {
  return dataOf(client.POST(`${ACCOUNT}/referrer/challenge`, { body: { payee } }));
}

export function signPayee(body: { payee: string; text: string; signature: string }) {
  return doneOf(client.PUT(`${ACCOUNT}/referrer/signature`, { body }));
}
