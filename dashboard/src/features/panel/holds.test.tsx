import { fireEvent, screen, within } from "@testing-library/react";
import { expect, test } from "vitest";
import { renderPanel } from "@/testing/panel";
import { RECORDED } from "@/testing/recorded";
import { Holds } from "./holds";

test("an address with two holds lists both, and stays on hold after one is removed", async () => {
  const queued = [{ author: "sam", reason: "theft", since_ms: 0 }];
  const hold = {
    address: RECORDED.address,
    author: "bob",
    reason: "paperwork",
    since_ms: 0,
    queued,
  };
  renderPanel(<Holds />, { "/admin/v1/holds": { items: [hold], next_after: null } });
  await screen.findByText("Also held by sam: theft");
  fireEvent.click(await screen.findByRole("button", { name: /Remove hold/ }));
  const dialog = within(await screen.findByRole("dialog"));
  dialog.getByText("This removes the hold “paperwork”. The address stays on hold.");
  expect(dialog.queryByText("Payouts to this address resume.")).toBeNull();
});
