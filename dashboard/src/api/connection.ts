// The state of the event stream, for the header's indicator and for components that await data.

import { createStore } from "./store";

export type ConnectionState = "connecting" | "live" | "reconnecting" | "polling" | "offline";

export type Connection = {
  state: ConnectionState;
  /** The node the stream comes from. */
  nodeId: number | null;
  /** When the newest data arrived, by this browser's clock. */
  receivedAt_ms: number;
  /** Whether the nodes now run a different version from the one that served this page. */
  isOutdated: boolean;
};

export const connectionStore = createStore<Connection>({
  state: "connecting",
  nodeId: null,
  receivedAt_ms: Date.now(),
  isOutdated: false,
});

export function changeConnection(change: Partial<Connection>): void {
  connectionStore.set({ ...connectionStore.get(), ...change });
}
