import type { ComponentProps, ReactNode } from "react";
import { LoadMore } from "./load-more";
import { Loaded, type Loading, RowsSkeleton } from "./panel";
import { type Column, TableHead } from "./table-head";

export type ColumnOf<T> = Column & { cell: (item: T) => ReactNode };
export type Paged<T> = Loading<{ pages: { items: T[] }[] }> &
  ComponentProps<typeof LoadMore>["query"];

/** A table by its columns, for rows that keep no state of their own. */
export function Rows<T>({ items, columns }: { items: T[]; columns: ColumnOf<T>[] }) {
  return (
    <div className="overflow-x-auto">
      <table className="table">
        <TableHead columns={columns} />
        <tbody>
          {items.map((item, row) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: rows keep no state.
            <tr key={row}>
              {columns.map(({ name, isNumber, cell }) => (
                <td key={name} data-label={name} data-align={isNumber ? "right" : undefined}>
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
}: {
  query: Paged<T>;
  columns: ColumnOf<T>[];
  empty: ReactNode;
}) {
  return (
    <Loaded query={query} skeleton={<RowsSkeleton rows={2} cells={columns.length} />}>
      {({ pages }) => {
        const items = pages.flatMap((page) => page.items);
        if (items.length === 0 && !query.hasNextPage) return empty;
        return (
          <>
            <Rows items={items} columns={columns} />
            <LoadMore query={query} />
          </>
        );
      }}
    </Loaded>
  );
}
