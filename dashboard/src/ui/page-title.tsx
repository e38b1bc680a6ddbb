import type { ReactNode } from "react";
import { useTitle } from "@/lib/title";

/** A page's heading, which is also the title of its tab. */
export function PageTitle({
  title,
  aside,
  intro,
  children,
}: {
  title: string;
  /** Rendered beside the heading, but not in the tab's title. */
  aside?: ReactNode;
  intro?: ReactNode;
  children?: ReactNode;
}) {
  useTitle(title);
  return (
    <header className="flex flex-wrap items-end justify-between gap-x-8 gap-y-3 pb-1">
      <div>
        <h1 className="text-[1.6rem] leading-tight font-semibold tracking-tight">
          {title}
          {aside && (
            <span className="ml-3 text-[1.1rem] font-normal text-muted [overflow-wrap:anywhere]">
              {aside}
            </span>
          )}
        </h1>
        {intro && <p className="mt-1.5 max-w-[44rem] text-muted">{intro}</p>}
      </div>
      {children}
    </header>
  );
}
