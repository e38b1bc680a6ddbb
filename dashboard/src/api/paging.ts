// Loads a whole list, to sort it in an order that the API does not offer.

import { useEffect, useState } from "react";

/** Every loaded page is requested again at each refresh, so more are loaded only on request. */
const PAGES_PER_STEP = 20;
/** Several components may load the same list. */
const SHARED = { cancelRefetch: false };

export type Pages<T> = {
  data: { pages: { items: T[] }[] } | undefined;
  hasNextPage: boolean;
  isFetching: boolean;
  isError: boolean;
  fetchNextPage: (options: { cancelRefetch: boolean }) => unknown;
};

export function useAllPages<T>({
  data,
  hasNextPage,
  isFetching,
  isError,
  fetchNextPage,
}: Pages<T>) {
  const [pagesMax, setPagesMax] = useState(PAGES_PER_STEP);
  const count = data?.pages.length ?? 0;
  const isLoading = hasNextPage && !isError && count < pagesMax;
  useEffect(() => {
    if (isLoading && !isFetching && count > 0) void fetchNextPage(SHARED);
  }, [isLoading, isFetching, count, fetchNextPage]);
  return {
    items: data?.pages.flatMap((page) => page.items) ?? [],
    /** Whether pages after the first are still arriving. */
    isLoading,
    loadRest: () => {
      setPagesMax(count + PAGES_PER_STEP);
      void fetchNextPage(SHARED);
    },
  };
}
