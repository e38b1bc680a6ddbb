import { expect, test } from "vitest";
import { rejectedOf } from "./worker";

test("the rejection rate is relative to all submitted shares", () => {
  expect(rejectedOf(90, { stale: 6, duplicate: 4 })).toEqual({ count: 10, part: 0.1 });
  expect(rejectedOf(0, {})).toEqual({ count: 0, part: 0 });
});
