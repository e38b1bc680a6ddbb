import { QueryClient } from "@tanstack/react-query";
import { ApiError } from "@/api/client";

const STALE_MS = 5_000;
const KEPT_MS = 30 * 60_000;
const RETRIES_MAX = 2;

/** Cached data stays on the page until newer data arrives, however long that takes. */
export function createQueryClient(): QueryClient {
  return new QueryClient({
    defaultOptions: {
      queries: {
        // Only for data that is stored before its query exists; each query must declare its own.
        changesWith: "nothing",
        staleTime: STALE_MS,
        gcTime: KEPT_MS,
        // A rejection would only repeat, but an outage may be brief.
        retry: (failures, error) =>
          failures < RETRIES_MAX &&
          !(error instanceof ApiError && error.status >= 400 && error.status < 500),
        retryDelay: (attempt) => 400 * 2 ** attempt + Math.random() * 300,
        // Nodes on the same machine or network are reachable without internet access.
        networkMode: "always",
      },
      mutations: { networkMode: "always" },
    },
  });
}
