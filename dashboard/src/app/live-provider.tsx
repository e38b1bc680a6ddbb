import type { ReactNode } from "react";
import { StreamContext, useStream } from "@/api/stream-context";
import { isOfPanel } from "./pages";

/** Provides the site's event stream. The panel opens its own once an operator has logged in. */
export function LiveProvider({ children }: { children: ReactNode }) {
  const stream = useStream(isOfPanel(location.pathname) ? null : "site");
  return <StreamContext value={stream}>{children}</StreamContext>;
}
