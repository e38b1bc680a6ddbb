// Addresses of the page's coin.

import { type AddressCheck, adapter } from "./coin";
import { addresses } from "./messages";
import { withoutBlanks } from "./typed";

const TRAILING_CHARS = 6;

/** Checks what was typed, ignoring blanks and invisible characters. `prefix` is the pool's. */
export function checkAddress(typed: string, prefix?: string): AddressCheck {
  const text = withoutBlanks(typed);
  return text === "" ? { ok: false, problem: addresses.empty } : adapter.checkAddress(text, prefix);
}

/** The address in a miner's username, `[SCHEME:]ADDRESS[.WORKER][+DIFFICULTY]`. */
export function addressOfUsername(typed: string): string {
  return withoutBlanks(typed).replace(/^(?:pplns|solo|f?pps):|\b[./+].*/gi, "");
}

/** Shortens an address to its two ends, which are what people compare. */
export function shortAddress(address: string): string {
  const { leadingChars } = adapter;
  if (address.length <= leadingChars + TRAILING_CHARS + 2) return address;
  return `${address.slice(0, leadingChars)}…${address.slice(-TRAILING_CHARS)}`;
}
