import { frame as messages } from "@/lib/messages/account";
import { Loaded, type Loading, RowsSkeleton } from "@/ui/panel";

/** A full-page loading or error state. */
export function Waiting({ query }: { query: Loading<unknown> }) {
  return (
    <div className="panel">
      <h1 className="sr-only">{messages.title}</h1>
      <Loaded query={query} skeleton={<RowsSkeleton cells={1} />}>
        {() => null}
      </Loaded>
    </div>
  );
}
