import type { ReactNode } from "react";

export type DetailItem = [name: string, value: ReactNode];

/** Names with their values; a fact without a value is left out. */
export function DetailList({ facts }: { facts: DetailItem[] }) {
  return (
    <dl className="text-[0.92rem]">
      {facts
        .filter(([, value]) => value)
        .map(([name, value]) => (
          <div
            key={name}
            className="flex flex-wrap justify-between gap-x-4 border-t border-line py-1.5 first:border-0"
          >
            <dt className="text-muted">{name}</dt>
            <dd className="ml-auto min-w-0 text-right [overflow-wrap:anywhere]">{value}</dd>
          </div>
        ))}
    </dl>
  );
}

export function Verbatim({ children }: { children: string }) {
  return <span translate="no">{children}</span>;
}
