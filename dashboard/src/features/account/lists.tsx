import type { ReactNode } from "react";

/** A short list; renders nothing when empty. */
export function Items({ children }: { children: ReactNode }) {
  return (
    <ul className="divide-y divide-line rounded-lg border border-line not-last:mb-4 empty:hidden">
      {children}
    </ul>
  );
}

/** A list item, with its actions as children. */
export function Item({
  name,
  tag,
  note,
  children,
}: {
  name: string;
  tag?: ReactNode;
  note: ReactNode;
  children: ReactNode;
}) {
  return (
    <li className="flex items-center justify-between gap-3 px-3.5 py-2.5">
      <div className="min-w-0">
        <p className="[overflow-wrap:anywhere]">
          <bdi translate="no" className="mr-2 font-medium">
            {name}
          </bdi>
          {tag}
        </p>
        <p className="text-sm text-muted">{note}</p>
      </div>
      {children}
    </li>
  );
}
