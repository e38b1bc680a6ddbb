// Registration, recovery and deletion of an account, and its addresses.

import { type QueryClient, queryOptions } from "@tanstack/react-query";
import { authResultOf, type SecondFactor } from "./auth";
import { dataOf, doneOf } from "./client";
import { clearPrivateData, PRIVATE, shownAccount } from "./privacy";
import { privateClient as client, isLoggedOut, readShownAccount } from "./private";
import { serviceQuery } from "./service";
import type { ResponseOf } from "./types";

const ACCOUNT = "/api/v1/account";
const ADDRESS = `${ACCOUNT}/addresses/{address}`;

export type FollowedAddress = ResponseOf<typeof addressesQuery>["items"][number];
type Signed = { text: string; signature: string };
/** Authorizes a password reset: an emailed link or a wallet signature. */
export type ResetProof = { token: string } | { wallet: Signed & { name: string; address: string } };

/** The logged-in account, or null. Null is data, so it stays in place during a refetch. */
export const accountQuery = queryOptions({
  queryKey: ["account", "self"],
  changesWith: ["account"],
  meta: PRIVATE,
  queryFn: ({ client: cache, queryKey, signal }) =>
    readShownAccount(cache, queryKey, () => dataOf(client.GET(ACCOUNT, { signal }))).catch(
      (error: unknown) => {
        if (isLoggedOut(error)) return null;
        throw error;
      },
    ),
});

export const addressesQuery = queryOptions({
  queryKey: ["account", "addresses"],
  changesWith: ["account", "miner", "funds", "payouts", "averages"],
  meta: PRIVATE,
  queryFn: ({ signal }) => dataOf(client.GET(`${ACCOUNT}/addresses`, { signal })),
});

/** Discards data that was read before the session began. */
export async function handleLogin(queryClient: QueryClient): Promise<void> {
  shownAccount.set(null);
  updateSession(queryClient, true);
  await queryClient.resetQueries({ queryKey: ["account"] });
}

/** Clears the session's data, so that the next user of this machine cannot see it. */
export function handleLogout(queryClient: QueryClient): void {
  updateSession(queryClient, false);
  // The frame observes this query, and would not notice its removal.
  queryClient.setQueryData(accountQuery.queryKey, null);
  clearPrivateData(queryClient, accountQuery.queryKey);
}

function updateSession(queryClient: QueryClient, is_logged_in: boolean): void {
  queryClient.setQueryData(serviceQuery.queryKey, (old) => old && { ...old, is_logged_in });
}

export function register(body: { name: string; password: string; address?: string }) {
  const time_zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  return dataOf(client.POST(ACCOUNT, { body: { ...body, time_zone } }));
}

export function followAddress(address: string) {
  return doneOf(client.PUT(ADDRESS, { params: { path: { address } } }));
}

export function removeAddress(address: string) {
  return doneOf(client.DELETE(ADDRESS, { params: { path: { address } } }));
}

/** Requests a message to sign, which names the account and the purpose. */
export function requestChallenge(body: {
  purpose: "own" | "reset";
  name: string;
  address: string;
}) {
  return dataOf(client.POST(`${ACCOUNT}/challenge`, { body }));
}

export function ownAddress(address: string, body: Signed) {
  return doneOf(client.PUT(`${ADDRESS}/ownership`, { params: { path: { address } }, body }));
}

export function requestResetEmail(name: string) {
  return doneOf(client.POST(`${ACCOUNT}/reset-mail`, { body: { name } }));
}

export type Effects = Awaited<ReturnType<typeof previewReset>>;

type FactorChoice = { reverts_factors?: true };

export function previewReset(body: ResetProof & SecondFactor & FactorChoice) {
  return dataOf(client.POST(`${ACCOUNT}/reset/preview`, { body }));
}

export function resetPassword(
  body: ResetProof & SecondFactor & FactorChoice & { password: string; receipt?: string },
) {
  return authResultOf(doneOf(client.POST(`${ACCOUNT}/reset`, { body })));
}

/** Returns text, so that no number is rounded. */
export function exportAccount() {
  return dataOf(client.GET(`${ACCOUNT}/export`, { parseAs: "text" }));
}

/** What ends with an address, or without one, with the account. */
export function previewRemoval(address: string | undefined) {
  if (address === undefined) return dataOf(client.POST(`${ACCOUNT}/deletion/preview`));
  return dataOf(client.POST(`${ADDRESS}/removal/preview`, { params: { path: { address } } }));
}

export function deleteAccount() {
  return doneOf(client.DELETE(ACCOUNT));
}
