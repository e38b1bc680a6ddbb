// The button that opens a runbook.

import { lazy, Suspense } from "react";
import { preloadable } from "@/lib/preload";
import { RowsSkeleton } from "@/ui/panel";
import { ShowButton } from "./change";
import { Code } from "./parts";
import { withUnbrokenAmounts } from "./wording";

const RunbookText = lazy(preloadable(() => import("./runbook-text")));

export function RunbookButton({ name, label }: { name: string; label: string }) {
  return (
    <ShowButton label={label} title={titleOf(name)}>
      <Suspense fallback={<RowsSkeleton cells={1} />}>
        <RunbookText name={name} />
      </Suspense>
    </ShowButton>
  );
}

/** An alert's name in words: "Node down" for "NodeDown". */
export function titleOf(name: string): string {
  return name
    .replace(/(?!^)[A-Z]/g, (capital) => ` ${capital.toLowerCase()}`)
    .replace(/^Api/, "API");
}

/** Text with code in backticks. */
export function inline(text: string) {
  return [...text.matchAll(/`([^`]+)`|[^`]+/g)].map((part) =>
    part[1] ? <Code key={part.index}>{part[1]}</Code> : withUnbrokenAmounts(part[0]),
  );
}
