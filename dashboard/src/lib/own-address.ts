// The address that the visitor typed on the start page to be paid, stored in this browser only.
// Viewing a page, searching and following a link never set it.

import { useMemo, useSyncExternalStore } from "react";
import { checkAddress } from "./address";
import { prefixOf } from "./coin";
import { forget, remember, remembered } from "./storage";

const listeners = new Set<() => void>();
const key = () => `own-address${prefixOf()}`;
const isText = (value: unknown): value is string => typeof value === "string";

export function useOwnAddress(): string | undefined {
  const stored = useSyncExternalStore(subscribe, () => remembered(key(), isText));
  return useMemo(() => (stored && checkAddress(stored).ok ? stored : undefined), [stored]);
}

export function setOwnAddress(address: string | null): void {
  if (address === null) forget(key());
  else remember(key(), address);
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}
