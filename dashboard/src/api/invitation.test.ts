import { renderHook } from "@testing-library/react";
import { expect, test } from "vitest";
import { captureInvitation, clearInvitation, useInvitation } from "./invitation";

function visit(search: string) {
  captureInvitation(search);
  const { result, unmount } = renderHook(useInvitation);
  unmount();
  return result.current;
}

test.each([
  ["?ref=12e45678", "12e45678"],
  ["?address=x&ref=%20ABCD-2345).", "abcd2345"],
  ["?ref=short", null],
  [`?ref=${"a".repeat(17)}`, null],
  ["?ref=<b>abcd2345", null],
])("the link %s yields the code %s", (search, code) => {
  expect(visit(search)).toBe(code);
});

test("a code persists across visits until it is replaced or declined", () => {
  visit("?ref=abcd2345");
  expect(visit("")).toBe("abcd2345");
  expect(visit("?ref=bad")).toBe("abcd2345");
  expect(visit("?ref=wxyz6789")).toBe("wxyz6789");
  clearInvitation();
  expect(visit("")).toBeNull();
});
