// Sorting and paging of a worker list. The API pages by name, so any other order needs all pages.

import { useEffect, useState } from "react";
import { workerList as messages } from "@/lib/messages/workers";
import { formatCount } from "@/lib/number";
import {
  type ListedWorker,
  nextOrder,
  type Order,
  type SortKey,
  sortWorkers,
} from "@/lib/worker-order";
import { Button } from "../button";

const ROWS_PER_STEP = 100;
/** Every loaded page is requested again at each refresh, so more are loaded only on request. */
const PAGES_PER_STEP = 20;

type Pages<T> = {
  data: { pages: { items: T[] }[] } | undefined;
  hasNextPage: boolean;
  isFetching: boolean;
  isError: boolean;
  fetchNextPage: () => unknown;
};

export function useWorkerList<T extends ListedWorker>(query: Pages<T>) {
  const { hasNextPage, isFetching, isError, fetchNextPage } = query;
  const [order, setOrder] = useState<Order | null>(null);
  const [rows, setRows] = useState(ROWS_PER_STEP);
  const [pagesMax, setPagesMax] = useState(PAGES_PER_STEP);
  const pages = query.data?.pages ?? [];
  const count = pages.length;
  const loaded = pages.flatMap((page) => page.items);
  const isPartial = order !== null && hasNextPage;
  const isLoading = isPartial && !isError && count < pagesMax;
  useEffect(() => {
    if (isLoading && !isFetching && count > 0) void fetchNextPage();
  }, [isLoading, isFetching, count, fetchNextPage]);
  return {
    workers: (order ? sortWorkers(loaded, order) : loaded).slice(0, rows),
    order,
    sortBy: (key: SortKey) => setOrder(nextOrder(order, key)),
    loadedCount: loaded.length,
    /** Whether workers that are not loaded yet may belong among the sorted ones. */
    isPartial,
    isLoading,
    loadRest: () => {
      setPagesMax(count + PAGES_PER_STEP);
      void fetchNextPage();
    },
    hasMore: loaded.length > rows || hasNextPage,
    showMore: () => {
      setRows(rows + ROWS_PER_STEP);
      if (hasNextPage && loaded.length < rows + ROWS_PER_STEP) void fetchNextPage();
    },
  };
}

export type WorkerList<T extends ListedWorker> = ReturnType<typeof useWorkerList<T>>;

/** A note shown while the sort order does not cover all workers. */
export function PartialOrderNote<T extends ListedWorker>({ list }: { list: WorkerList<T> }) {
  if (!list.isPartial) return null;
  return (
    <div className="flex flex-wrap items-center justify-between gap-2 border-b border-line px-5 py-2 text-sm max-sm:px-4">
      <p role="status" className="text-warn">
        {list.isLoading ? messages.loading : messages.partial(formatCount(list.loadedCount))}
      </p>
      {!list.isLoading && <Button onClick={list.loadRest}>{messages.loadRest}</Button>}
    </div>
  );
}

export function MoreWorkers<T extends ListedWorker>({ list }: { list: WorkerList<T> }) {
  if (!list.hasMore) return null;
  return (
    <div className="flex justify-center border-t border-line p-3">
      <Button onClick={list.showMore}>{messages.more}</Button>
    </div>
  );
}
