import { useQueryClient } from "@tanstack/react-query";
import { type ReactNode, useEffect, useState } from "react";
import type { EventStream } from "@/api/events";
import { startLive } from "@/api/live";
import { StreamContext } from "@/api/stream-context";
import { isOfPanel } from "./pages";

/** Keeps the tab's event stream open while mounted. */
export function LiveProvider({ children }: { children: ReactNode }) {
  const queryClient = useQueryClient();
  const [stream, setStream] = useState<EventStream | null>(null);
  useEffect(() => {
    if (isOfPanel(location.pathname)) return;
    const live = startLive(queryClient);
    setStream(live.stream);
    return () => live.stop();
  }, [queryClient]);
  return <StreamContext value={stream}>{children}</StreamContext>;
}
