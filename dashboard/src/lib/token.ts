// Validation of mining tokens and labels.

const TEXT_BYTES_MAX = 64;
const WORKER = /^[A-Za-z0-9_.:@-]{1,32}$/;

/** Whether the name consists only of the characters that the pool keeps in worker names. */
export function isKnownWorkerName(name: string): boolean {
  return WORKER.test(name);
}

export type TextProblem = { problem: "too_long"; bytes: number } | { problem: "control" };

/** Why a label is invalid, or null. */
export function textProblem(text: string): TextProblem | null {
  if (/\p{Cc}/u.test(text)) return { problem: "control" };
  const bytes = new TextEncoder().encode(text).length;
  return bytes > TEXT_BYTES_MAX ? { problem: "too_long", bytes } : null;
}

/** Whether a token is currently valid. */
export function isActive(token: { expires_at_ms: number | null }, now_ms: number): boolean {
  return token.expires_at_ms === null || token.expires_at_ms > now_ms;
}
