import { CatchBoundary } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { charts } from "@/lib/messages";

/** Keeps a chart's error from replacing the page. The chart is tried again when `data` changes. */
export function ChartBoundary({ data, children }: { data: unknown; children: ReactNode }) {
  return (
    <CatchBoundary getResetKey={() => data} errorComponent={ChartFailed}>
      {children}
    </CatchBoundary>
  );
}

function ChartFailed() {
  return <ChartNote>{charts.failed}</ChartNote>;
}

/** A sentence in place of a chart. */
export function ChartNote({ children }: { children: string }) {
  return (
    <div className="grid flex-1 place-items-center rounded-lg border border-dashed border-line-strong p-6 text-center text-sm text-muted">
      <p className="max-w-sm">{children}</p>
    </div>
  );
}
