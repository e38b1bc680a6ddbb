// A worker's status and rejection rate.

export type WorkerState = "ok" | "low" | "offline" | "banned";

/** The number of rejected shares, and their fraction of all shares. */
export function rejectedOf(
  shares: number,
  rejects: Record<string, number>,
): { count: number; part: number } {
  const count = Object.values(rejects).reduce((sum, reason) => sum + reason, 0);
  return { count, part: count + shares > 0 ? count / (count + shares) : 0 };
}
