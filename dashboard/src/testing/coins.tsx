// A pool with a second coin, and the whole site opened at a URL as main.tsx opens it.

import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { RouterProvider } from "@tanstack/react-router";
import { render } from "@testing-library/react";
import { LiveProvider } from "@/app/live-provider";
import { openCoin } from "@/app/open-coin";
import { createAppRouter } from "@/app/router";
import { type Coin, DEFAULT_COIN } from "@/lib/coin";
import { type MockResponses, serve } from "./render";

/** It has no folder. */
export const DOZEN: Coin = { name: "dozen", display_name: "Dozen", symbol: "DZN", decimals: 12 };

export async function openSite(
  path: string,
  others: Coin[],
  responses: MockResponses = {},
  { isLive = false } = {},
) {
  history.replaceState(null, "", path);
  const requests = serve({ "/api/v1/coins": only("/api/v1/coins", others), ...responses });
  const queryClient = new QueryClient({
    defaultOptions: { queries: { retry: false, changesWith: "nothing" } },
  });
  const router = createAppRouter(queryClient, await openCoin(queryClient));
  const site = <RouterProvider router={router} />;
  render(
    <QueryClientProvider client={queryClient}>
      {isLive ? <LiveProvider>{site}</LiveProvider> : site}
    </QueryClientProvider>,
  );
  return { asked: requests, router };
}

/** The list of coins at exactly this path; each coin's own paths begin with it. */
export function only(list: string, others: Coin[]) {
  return ({ path }: { path: string }) =>
    path === list ? { coins: [DEFAULT_COIN, ...others] } : 404;
}
