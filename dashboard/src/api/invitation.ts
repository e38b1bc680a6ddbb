// The referral code that this browser came with, until it is bound or its visitor declines it.

import { forget, remember, remembered } from "@/lib/storage";
import { createStore, useStore } from "./store";

const KEY = "referral";
const invitation = createStore<string | null>(null);

const isCode = (value: unknown): value is string =>
  typeof value === "string" && /^[a-z0-9]{8,16}$/.test(value);

/**
 * Takes the code of the link that opened the page, else that of an earlier visit. It is read before
 * the router sees it, which would make a number of a code such as `12e45678`.
 */
export function noteInvitation(search: string): void {
  // Chats take the punctuation behind a link for a part of it.
  const code = new URLSearchParams(search)
    .get("ref")
    ?.toLowerCase()
    .replace(/[\s\p{P}]/gu, "");
  if (isCode(code)) remember(KEY, code);
  invitation.set(isCode(code) ? code : remembered(KEY, isCode));
}

export function forgetInvitation(): void {
  forget(KEY);
  invitation.set(null);
}

export function useInvitation(): string | null {
  return useStore(invitation);
}
