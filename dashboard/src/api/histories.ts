// Applies a changed block or payout to the cached lists, so that an event causes no request.

import type { InfiniteData, QueryClient, QueryKey } from "@tanstack/react-query";
import { blocksQuery, PAGE_ROWS, payoutsQuery, RECENT_BLOCKS, recentBlocksQuery } from "./queries";
import type { Block, Payout } from "./types";

type Row = Block | Payout;
type Page = { items: Row[]; next_before: number | null };

const numberOf = (row: Row) => ("number" in row ? row.number : row.id);

export function applyBlock(queryClient: QueryClient, block: Block): void {
  update<Page>(queryClient, recentBlocksQuery.queryKey, (page) =>
    withRow(page, block, true, RECENT_BLOCKS),
  );
  for (const filter of ["all", "maturing", "settled", "orphaned"] as const) {
    const isListed = filter === "all" || filter === block.status;
    updatePages(queryClient, blocksQuery(filter).queryKey, block, isListed);
  }
}

export function applyPayout(queryClient: QueryClient, payout: Payout): void {
  updatePages(queryClient, payoutsQuery.queryKey, payout, true);
}

function update<T>(queryClient: QueryClient, queryKey: QueryKey, change: (old: T) => T): void {
  const query = queryClient.getQueryCache().find({ queryKey });
  if (!query) return;
  // The list keeps its age, because it may also lack changes that have no event.
  const write = () =>
    queryClient.setQueryData<T>(queryKey, (old) => old && change(old), {
      updatedAt: query.state.dataUpdatedAt,
    });
  // A response that is on its way may be older than the event.
  if (query.state.fetchStatus === "fetching") void query.promise?.then(write, write);
  else write();
}

function updatePages(queryClient: QueryClient, key: QueryKey, row: Row, isListed: boolean): void {
  update<InfiniteData<Page>>(queryClient, key, ({ pages, pageParams }) => {
    const loaded = {
      items: pages.flatMap((page) => page.items),
      next_before: pages.at(-1)?.next_before ?? null,
    };
    const { items, next_before } = withRow(loaded, row, isListed, pages.length * PAGE_ROWS);
    const slice = (at: number) => items.slice(at * PAGE_ROWS, (at + 1) * PAGE_ROWS);
    // Only the last page's cursor is ever followed.
    return {
      pageParams,
      pages: pages.map((page, at) => ({ ...page, items: slice(at), next_before })),
    };
  });
}

/** Inserts, replaces or removes a row. Rows beyond `rowsMax` move behind the cursor. */
function withRow(page: Page, row: Row, isListed: boolean, rowsMax: number): Page {
  const rows = page.items.filter((other) => numberOf(other) !== numberOf(row));
  if (isListed && numberOf(row) >= (page.next_before ?? 0)) rows.push(row);
  const items = rows.sort((a, b) => numberOf(b) - numberOf(a)).slice(0, rowsMax);
  const last = rows.length > rowsMax ? items.at(-1) : undefined;
  return { ...page, items, next_before: last ? numberOf(last) : page.next_before };
}
