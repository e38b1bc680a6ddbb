// The referral code from the visitor's link, kept until it is bound or declined.

import { forget, remember, remembered } from "@/lib/storage";
import { createStore, useStore } from "./store";

const KEY = "referral";
const invitation = createStore<string | null>(null);

const isCode = (value: unknown): value is string =>
  typeof value === "string" && /^[a-z0-9]{8,16}$/.test(value);

/**
 * Reads the code from the URL, or else from an earlier visit. Must run before the router, which
 * would parse a code such as `12e45678` as a number.
 */
export function captureInvitation(search: string): void {
  // Chat apps include trailing punctuation in a link.
  const code = new URLSearchParams(search)
    .get("ref")
    ?.toLowerCase()
    .replace(/[\s\p{P}]/gu, "");
  if (isCode(code)) remember(KEY, code);
  invitation.set(isCode(code) ? code : remembered(KEY, isCode));
}

export function clearInvitation(): void {
  forget(KEY);
  invitation.set(null);
}

export function useInvitation(): string | null {
  return useStore(invitation);
}
