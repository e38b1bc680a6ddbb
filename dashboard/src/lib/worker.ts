// A worker's status, scheme and rejection rate.

import { schemes } from "./messages";

export type WorkerState = "ok" | "low" | "offline" | "banned";

/** The number of rejected shares, and their fraction of all shares. */
export function rejectedOf(
  shares: number,
  rejects: Record<string, number>,
): { count: number; part: number } {
  const count = Object.values(rejects).reduce((sum, reason) => sum + reason, 0);
  return { count, part: count + shares > 0 ? count / (count + shares) : 0 };
}

/** The scheme in effect, and the one that it replaces while the reserve is exhausted. */
export function schemeName(scheme: string, replaced?: string | null): string {
  const name = schemes.names[scheme] ?? scheme;
  return replaced ? schemes.instead(name, schemeName(replaced)) : name;
}
