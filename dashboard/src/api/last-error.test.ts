import { renderHook } from "@testing-library/react";
import { expect, test } from "vitest";
import { useLastError } from "./last-error";

type State = Parameters<typeof useLastError>[0];

const error = new Error("missing");
const FAILED: State = { error, errorUpdatedAt: 5, isPending: false };
const REFETCHING: State = { error: null, errorUpdatedAt: 5, isPending: true };

test.each<[string, State, Error | null]>([
  ["stays during the next request", REFETCHING, error],
  ["ends with the data", { ...REFETCHING, isPending: false }, null],
  ["does not apply to another query", { ...REFETCHING, errorUpdatedAt: 0 }, null],
])("an error %s", (_, next, expected) => {
  const { result, rerender } = renderHook(useLastError, { initialProps: FAILED });
  rerender(next);
  expect(result.current).toBe(expected);
});
