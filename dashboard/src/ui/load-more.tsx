import type { ComponentProps } from "react";
import { common } from "@/lib/messages";
import { Button } from "./button";

/** Loads older rows while there are any. */
export function LoadMore({
  query,
  label = common.loadMore,
}: {
  query: { hasNextPage: boolean; isFetchingNextPage: boolean; fetchNextPage: () => unknown };
  label?: string;
}) {
  if (!query.hasNextPage) return null;
  return (
    <MoreButton onClick={() => query.fetchNextPage()} disabled={query.isFetchingNextPage}>
      {label}
    </MoreButton>
  );
}

/** The button below a list that continues. */
export function MoreButton(props: ComponentProps<typeof Button>) {
  return (
    <div className="flex justify-center border-t border-line p-3">
      <Button {...props} />
    </div>
  );
}
