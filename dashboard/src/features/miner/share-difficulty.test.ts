import { expect, test } from "vitest";
import { shareDifficulty } from "./share-difficulty";

test("only a connection with shares overrides the stored difficulty", () => {
  const idle = { difficulty: "1000", accepted: 0 };
  const working = { difficulty: "158789", accepted: 3 };
  expect(shareDifficulty({ difficulty: "50000", sessions: [idle, working] })).toBe("158789");
  expect(shareDifficulty({ difficulty: "50000", sessions: [idle] })).toBe("50000");
  expect(shareDifficulty({ difficulty: null, sessions: [idle] })).toBe("1000");
});
