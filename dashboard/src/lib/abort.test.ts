import { expect, test } from "vitest";
import { withTimeout } from "./abort";

const LONG_MS = 3_600_000;

test("the signal aborts with the caller's reason, also if that came first", () => {
  const caller = new AbortController();
  const signal = withTimeout(caller.signal, LONG_MS);
  expect(signal.aborted).toBe(false);
  caller.abort("left");
  expect(signal.reason).toBe("left");
  expect(withTimeout(caller.signal, LONG_MS).reason).toBe("left");
});

test("the timeout aborts the signal, but not the caller's", async () => {
  const caller = new AbortController();
  const signal = withTimeout(caller.signal, 1);
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
  expect(signal.reason.name).toBe("TimeoutError");
  expect(caller.signal.aborted).toBe(false);
});
