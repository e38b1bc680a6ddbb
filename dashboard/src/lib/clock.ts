// The pool's clock. Visitors' clocks can be off by minutes, which would show "found 3 minutes from
// now", so ages use the clock of the responding node.

let offset_ms = 0;

/** Records a node's clock from a response; the latency is far below a second. */
export function setPoolTime(pool_ms: number): void {
  const offset = pool_ms - Date.now();
  // Small differences are network jitter, and following them would make numbers jump.
  if (Math.abs(offset - offset_ms) > 1_500) offset_ms = offset;
}

export function poolNow(): number {
  return Date.now() + offset_ms;
}

/** Resets the module for tests. */
export function resetPoolTime(): void {
  offset_ms = 0;
}
