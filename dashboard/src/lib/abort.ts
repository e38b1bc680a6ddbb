/** A signal that aborts with `signal`, or after the timeout. Safari 16 lacks `AbortSignal.any`. */
export function withTimeout(signal: AbortSignal, timeout_ms: number): AbortSignal {
  if (signal.aborted) return signal;
  const either = new AbortController();
  for (const source of [signal, AbortSignal.timeout(timeout_ms)]) {
    source.addEventListener("abort", () => either.abort(source.reason), { once: true });
  }
  return either.signal;
}
