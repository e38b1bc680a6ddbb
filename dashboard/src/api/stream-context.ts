import { createContext, use, useEffect } from "react";
import type { EventStream } from "./events";

export const StreamContext = createContext<EventStream | null>(null);

/** Subscribes to a topic while the component is mounted. */
export function useTopic(topic: string | null): void {
  const stream = use(StreamContext);
  useEffect(
    () => (stream && topic !== null ? stream.subscribe(topic) : undefined),
    [stream, topic],
  );
}
