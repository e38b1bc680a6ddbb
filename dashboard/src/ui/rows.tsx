import type { ComponentProps, ReactNode } from "react";
import { cx } from "./cx";
import { LoadMore } from "./load-more";
import { Loaded, type Loading, RowsSkeleton } from "./panel";
import { type Column, TableHead } from "./table-head";

export type ColumnOf<T> = Column & {
  cell: (item: T) => ReactNode;
  /** Whether a brief table omits the column on a phone. */
  isDetail?: boolean;
};
export type Paged<T> = Loading<{ pages: { items: T[] }[] }> &
  ComponentProps<typeof LoadMore>["query"];

/**
 * A table by its columns, for rows that keep no state of their own. On a phone, a brief row has two
 * lines: two cells at the left, and the two that are aligned as numbers at the right.
 */
export function Rows<T>({
  items,
  columns,
  isBrief = false,
}: {
  items: T[];
  columns: ColumnOf<T>[];
  isBrief?: boolean;
}) {
  return (
    <div className="overflow-x-auto">
      <table className={cx("table", isBrief && "table-brief")}>
        <TableHead columns={columns} />
        <tbody>
          {items.map((item, row) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: rows keep no state.
            <tr key={row} className="grid-flow-col grid-rows-[auto_auto]">
              {columns.map(({ name, isNumber, isDetail, cell }) => (
                <td
                  key={name}
                  data-label={name}
                  data-align={isNumber ? "right" : undefined}
                  data-detail={isDetail}
                  className={cx(isBrief && (isNumber ? "justify-end" : "justify-start"))}
                >
                  {cell(item)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** The same for a list that comes in pages, of which any may be empty. */
export function PagedRows<T>({
  query,
  columns,
  empty,
  isBrief = false,
}: {
  query: Paged<T>;
  columns: ColumnOf<T>[];
  empty: ReactNode;
  isBrief?: boolean;
}) {
  return (
    <Loaded query={query} skeleton={<RowsSkeleton rows={2} cells={isBrief ? 1 : columns.length} />}>
      {({ pages }) => {
        const items = pages.flatMap((page) => page.items);
        if (items.length === 0 && !query.hasNextPage) return empty;
        return (
          <>
            <Rows items={items} columns={columns} isBrief={isBrief} />
            <LoadMore query={query} />
          </>
        );
      }}
    </Loaded>
  );
}
