// The parts of a coin's folder that only some pages need.

import { useQuery } from "@tanstack/react-query";
import { adapter, coin, type Miners, type Signing } from "./coin";
import { preloadable } from "./preload";

type Parts = { miners: Miners; signing: Signing };

preloadable(() => Promise.all([adapter.miners(), adapter.signing()]));

/** Undefined while it is loading. A failure is reported like that of a page's own script. */
export function useCoinPart<Name extends keyof Parts>(name: Name): Parts[Name] | undefined {
  return useQuery({
    queryKey: ["coin", coin.name, name],
    changesWith: "nothing",
    queryFn: async () => (await adapter[name]()).default as Parts[Name],
    staleTime: Number.POSITIVE_INFINITY,
    throwOnError: true,
  }).data;
}
