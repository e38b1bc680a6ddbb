// The pool's clock. Visitors' clocks can be off by minutes, which would show "found 3 minutes from
// now", so ages use the clock of the responding node.

let offset_ms = 0;

/** Following smaller differences would make numbers jump. */
const TOLERANCE_MS = 1_000;

/**
 * Learns the pool's clock from the response to a request that has just been sent. The node read its
 * clock at some time between the two, so a slow response proves little, and rarely changes the offset.
 */
export async function timed<T>(request: Promise<T>, timeOf: (response: T) => number): Promise<T> {
  const sent_ms = Date.now();
  const response = await request;
  const [least, most] = [timeOf(response) - Date.now(), timeOf(response) - sent_ms];
  const isPossible = offset_ms >= least - TOLERANCE_MS && offset_ms <= most + TOLERANCE_MS;
  if (!isPossible && Number.isFinite(least)) offset_ms = Math.round((least + most) / 2);
  return response;
}

export function poolNow(): number {
  return Date.now() + offset_ms;
}

/** Resets the module for tests. */
export function resetPoolTime(): void {
  offset_ms = 0;
}
