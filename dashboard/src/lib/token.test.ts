import { expect, test } from "vitest";
import { isActive, isKnownWorkerName, textProblem } from "./token";

test("a label is measured in bytes and contains no invisible characters", () => {
  expect(textProblem("x".repeat(64))).toBeNull();
  expect(textProblem("ä".repeat(33))).toEqual({ problem: "too_long", bytes: 66 });
  expect(textProblem("one\ntwo")).toEqual({ problem: "control" });
  expect(textProblem("Keller, links 🔥")).toBeNull();
});

test("a worker name is valid only if the pool keeps it unchanged", () => {
  expect(isKnownWorkerName("rig-1.left:a@b_c")).toBe(true);
  for (const bad of ["", "rig 1", "rig/1", "x".repeat(33)]) {
    expect(isKnownWorkerName(bad)).toBe(false);
  }
});

test("a token is valid until it expires", () => {
  expect(isActive({ expires_at_ms: null }, 5)).toBe(true);
  expect(isActive({ expires_at_ms: 6 }, 5)).toBe(true);
  expect(isActive({ expires_at_ms: 5 }, 5)).toBe(false);
});
