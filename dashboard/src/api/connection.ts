// The state of the event stream, for the header's indicator and for components that await data.

import { notifyManager, useQueryClient } from "@tanstack/react-query";
import { useCallback, useSyncExternalStore } from "react";
import { createStore } from "./store";
import { canChange } from "./subjects";

export type ConnectionState = "connecting" | "live" | "reconnecting" | "polling";

export type Connection = {
  state: ConnectionState;
  /** The node the stream comes from. */
  nodeId: number | null;
  /** When the newest data arrived, by this browser's clock. */
  receivedAt_ms: number;
  /** Whether no node responds, so that the page cannot know the pool's state. */
  isUnreachable: boolean;
  /** Whether the nodes now run a different version from the one that served this page. */
  isOutdated: boolean;
};

export const connectionStore = createStore<Connection>({
  state: "connecting",
  nodeId: null,
  receivedAt_ms: Date.now(),
  isUnreachable: false,
  isOutdated: false,
});

export function changeConnection(change: Partial<Connection>): void {
  connectionStore.set({ ...connectionStore.get(), ...change });
}

/** Records that a node has just sent data. */
export function noteReceived(change?: Partial<Connection>): void {
  changeConnection({ ...change, receivedAt_ms: Date.now(), isUnreachable: false });
}

/** Records that requests get no data, unless the stream still delivers it. */
export function noteUnreachable(): void {
  if (connectionStore.get().state !== "live") changeConnection({ isUnreachable: true });
}

/** When the oldest shown data that cannot be refreshed was loaded, or null if there is none. */
export function useStaleSince(): number | null {
  const cache = useQueryClient().getQueryCache();
  const subscribe = useCallback(
    (notify: () => void) => cache.subscribe(notifyManager.batchCalls(notify)),
    [cache],
  );
  return useSyncExternalStore(subscribe, () => {
    const failed = cache.findAll({
      type: "active",
      predicate: (query) =>
        query.state.error !== null && query.state.data !== undefined && canChange(query),
    });
    return failed.length > 0 ? Math.min(...failed.map(({ state }) => state.dataUpdatedAt)) : null;
  });
}
