import { Link, type LinkProps } from "@tanstack/react-router";
import { frame as messages } from "@/lib/messages/account";

type Tab = readonly [to: NonNullable<LinkProps["to"]>, name: string];

/** The account's tabs. */
export function TabLinks({ tabs, hash = "" }: { tabs: readonly Tab[]; hash?: string }) {
  return (
    <nav
      aria-label={messages.tabList}
      className="-mt-2 flex overflow-x-auto shadow-[inset_0_-1px_var(--line)]"
    >
      {tabs.map(([to, name]) => (
        <Link
          key={to}
          to={to}
          hash={hash}
          activeOptions={{ exact: true, includeSearch: false }}
          className="flex min-h-11 shrink-0 items-center border-b-2 border-transparent px-3 text-[0.95rem] text-muted outline-offset-[-2px] hover:text-ink aria-[current]:border-accent aria-[current]:font-medium aria-[current]:text-ink max-sm:grow max-sm:justify-center max-sm:px-1 max-sm:text-[0.87rem]"
        >
          {name}
        </Link>
      ))}
    </nav>
  );
}
