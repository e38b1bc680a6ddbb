// Selects the node that this page uses. It starts with the one that served the page, and fails over
// to the next known node without a reload.

import { createStore } from "./store";

/** Base URLs, including the current one; an empty string is the page's origin. */
let bases: string[] = [""];
export const currentBase = createStore("");

/** The highest log index of any response, and its node. The page never shows older data. */
let newest = { index: 0, base: "" };

/** Replaces the known API URLs with those that the pool reports, keeping the current one. */
export function learnBases(urls: readonly string[]): void {
  const known = urls.map(normalise).filter((url) => url !== null);
  bases = [...new Set(["", currentBase.get(), ...known])];
}

/** The distinct origins of the web URLs among `urls`, except for the page's own. */
export function otherOrigins(urls: readonly (string | null)[]): string[] {
  return [...new Set(urls.flatMap((url) => normalise(url ?? "") || []))];
}

function normalise(url: string): string | null {
  try {
    const { origin, protocol } = new URL(url);
    if (protocol !== "http:" && protocol !== "https:") return null;
    return origin === location.origin ? "" : origin;
  } catch {
    return null;
  }
}

/** Switches away from a failed node, unless another request already has. */
export function leaveBase(failed: string): void {
  if (currentBase.get() !== failed) return;
  const position = bases.indexOf(failed);
  currentBase.set(bases[(position + 1) % bases.length] ?? "");
}

export function knownBases(): number {
  return bases.length;
}

/** The origins of the known nodes other than the one that served the page. */
export function otherBases(): string[] {
  return bases.filter((base) => base !== "");
}

const ORIGIN_TIMEOUT_MS = 4_000;

/** Whether reloading would get the page, rather than an error page of the browser or a proxy. */
export function isOriginUp(): Promise<boolean> {
  const signal = AbortSignal.timeout(ORIGIN_TIMEOUT_MS);
  return fetch(location.origin + location.pathname, {
    method: "HEAD",
    cache: "no-store",
    signal,
  }).then(
    ({ status }) => status < 500,
    () => false,
  );
}

/** Records the log index of a response. */
export function recordIndex(index: number, base: string): void {
  if (index >= newest.index || base === newest.base)
    newest = { index: Math.max(index, newest.index), base };
}

/** The minimum log index to require after switching from another node. */
export function minIndexFor(base: string): number | null {
  return newest.index > 0 && newest.base !== base ? newest.index : null;
}

/** Resets the module for tests. */
export function resetNodes(): void {
  bases = [""];
  newest = { index: 0, base: "" };
  currentBase.set("");
}
