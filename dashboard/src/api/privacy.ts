// Marks the queries whose data belongs to a session, and clears them when it ends.

import { hashKey, type QueryClient, type QueryKey } from "@tanstack/react-query";

/** The `meta` of a private query. structure.test.ts finds queries that lack it. */
export const PRIVATE = { isPrivate: true };

/** Clears private data, so that the next user of this machine cannot see it. */
export function clearPrivateData(queryClient: QueryClient, kept?: QueryKey): void {
  const keptHash = kept && hashKey(kept);
  queryClient.removeQueries({
    predicate: ({ meta, queryHash }) => meta?.isPrivate === true && queryHash !== keptHash,
  });
}
