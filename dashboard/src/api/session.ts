// Owner sessions: one per address, in this tab only. A session is dropped when it expires, when a
// node rejects it, or when its owner ends it.

import { remember, remembered, forget as unremember } from "@/lib/storage";
import { createStore, useStore } from "./store";

export type Session = {
  /** Sent only in the request header. */
  secret: string;
  /** Expiry by this browser's clock, which may differ from the pool's by minutes. */
  ends_at_ms: number;
};

/** Why the session ended. */
export type EndReason = "expired" | "refused" | "ended" | "all_ended";
/** An open session, the reason it ended, or null if there was none. */
export type SessionState = Session | EndReason | null;

const sessions = createStore<ReadonlyMap<string, SessionState>>(new Map());
const keyOf = (address: string) => `session.${address}`;

function isSession(value: unknown): value is Session {
  const session = value as Session | null;
  return typeof session?.secret === "string" && typeof session.ends_at_ms === "number";
}

function change(address: string, state: SessionState): void {
  sessions.set(new Map(sessions.get()).set(address, state));
}

export function stateOf(
  address: string,
  known: ReadonlyMap<string, SessionState> = sessions.get(),
): SessionState {
  const state = known.has(address)
    ? (known.get(address) ?? null)
    : remembered(keyOf(address), isSession, "tab");
  return isSession(state) && state.ends_at_ms <= Date.now() ? "expired" : state;
}

export function sessionOf(address: string): Session | null {
  const state = stateOf(address);
  return isSession(state) ? state : null;
}

export function useSessionState(address: string): SessionState {
  return stateOf(address, useStore(sessions));
}

export function beginSession(address: string, session: Session): void {
  remember(keyOf(address), session, "tab");
  change(address, session);
}

export function endSession(address: string, why: EndReason): void {
  unremember(keyOf(address), "tab");
  change(address, why);
}

/** Resets the module for tests. */
export function resetSessions(): void {
  for (const address of sessions.get().keys()) unremember(keyOf(address), "tab");
  sessions.set(new Map());
}
