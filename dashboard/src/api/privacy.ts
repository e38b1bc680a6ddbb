// Marks the queries whose data belongs to a session, and clears them when it ends.

import { hashKey, type QueryClient, type QueryKey } from "@tanstack/react-query";
import { createStore } from "./store";

/** The `meta` of a private query. structure.test.ts finds queries that lack it. */
export const PRIVATE = { isPrivate: true };

/** Requests name this account, because a login in another window replaces the cookie of all. */
export const shownAccount = createStore<string | null>(null);

export function withShownAccount(headers: Headers): Headers {
  const [named, account] = [new Headers(headers), shownAccount.get()];
  if (account !== null) named.set("x-raftpool-account", account);
  return named;
}

/** Clears private data, so that the next user of this machine cannot see it. */
export function clearPrivateData(queryClient: QueryClient, kept?: QueryKey): void {
  shownAccount.set(null);
  const keptHash = kept && hashKey(kept);
  queryClient.removeQueries({
    predicate: ({ meta, queryHash }) => meta?.isPrivate === true && queryHash !== keptHash,
  });
}
