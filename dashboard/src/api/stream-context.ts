import { useQueryClient } from "@tanstack/react-query";
import { createContext, use, useEffect, useState } from "react";
import type { EventStream } from "./events";
import { startLive } from "./live";

export const StreamContext = createContext<EventStream | null>(null);

/** Keeps the tab's stream open for the site or the panel while the component is mounted. */
export function useStream(of: "site" | "panel" | null): EventStream | null {
  const queryClient = useQueryClient();
  const [stream, setStream] = useState<EventStream | null>(null);
  useEffect(() => {
    if (of === null) return;
    const live = startLive(queryClient, of === "panel");
    setStream(live.stream);
    return live.stop;
  }, [queryClient, of]);
  return stream;
}

/** Subscribes to a topic while the component is mounted. */
export function useTopic(topic: string | null): void {
  const stream = use(StreamContext);
  useEffect(
    () => (stream && topic !== null ? stream.subscribe(topic) : undefined),
    [stream, topic],
  );
}
