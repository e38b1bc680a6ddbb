import { queryOptions, skipToken } from "@tanstack/react-query";

const TIMEOUT_MS = 4_000;

/**
 * The latency of a small request to a node's API. `url` is null for a node without a public API.
 */
export const pingQuery = (url: string | null) =>
  queryOptions({
    queryKey: ["ping", url],
    changesWith: ["averages"],
    queryFn:
      url === null
        ? skipToken
        : async () => {
            const request = () =>
              fetch(`${url}/livez`, { cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MS) });
            // The first request may open a connection, which must not be measured.
            await request();
            const start = performance.now();
            await request();
            return Math.max(1, Math.round(performance.now() - start));
          },
    retry: false,
  });
