import { Link, type LinkProps } from "@tanstack/react-router";
import { frame as words } from "@/lib/messages/account";

type Tab = readonly [to: NonNullable<LinkProps["to"]>, name: string];

/** The parts of an account; in rows on a phone, so that none is out of sight. */
export function TabLinks({ tabs, hash = "" }: { tabs: readonly Tab[]; hash?: string }) {
  return (
    <nav
      aria-label={words.tabList}
      className="-mt-2 flex flex-wrap border-b border-line max-sm:grid max-sm:grid-cols-3"
    >
      {tabs.map(([to, name]) => (
        <Link
          key={to}
          to={to}
          hash={hash}
          activeOptions={{ exact: true, includeSearch: false }}
          className="-mb-px flex min-h-11 items-center justify-center border-b-2 border-transparent text-center text-[0.95rem] text-muted hover:text-ink aria-[current]:border-accent aria-[current]:font-medium aria-[current]:text-ink sm:px-3.5"
        >
          {name}
        </Link>
      ))}
    </nav>
  );
}
