import { screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { renderPanel } from "@/testing/panel";
import { RECORDED } from "@/testing/recorded";
import { Holds } from "./holds";

test("each hold on an address has its own row and button", async () => {
  const queued = [{ id: 9, author: "sam", reason: "theft", since_ms: 0 }];
  const first = { id: 7, author: "bob", reason: "paperwork", since_ms: 0 };
  const items = [{ address: RECORDED.address, ...first, queued }];
  const operator = { may_post: ["/admin/v1/holds"] };
  renderPanel(<Holds />, { "/admin/v1/holds": { items, next_after: null } }, { operator });
  expect((await screen.findByRole("row", { name: /theft/ })).textContent).toContain("sam");
  expect(screen.getAllByText("Remove hold")).toHaveLength(2);
});
