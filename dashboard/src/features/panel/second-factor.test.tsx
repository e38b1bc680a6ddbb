import { fireEvent, screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { secondFactor as messages } from "@/lib/messages/panel-overview";
import { renderPanel } from "@/testing/panel";
import { Branding } from "./branding";
import { ChangeButton } from "./change";
import { Settings } from "./settings";
import { Todo } from "./todo";

const blocked_by_second_factor = ["/fees/withdraw", "/settings", "/branding"].map(
  (path) => `/admin/v1${path}`,
);
const MISSING = { has_second_factor: false, blocked_by_second_factor };
const WAITING = { second_factor_counts_from_ms: 1_800_000_000_000, blocked_by_second_factor };
const COMMAND = 'raftpool account role CONFIG owner owner --reason "2FA verified"';

async function open(path: "/fees/withdraw" | "/payouts/pause", operator: object) {
  renderPanel(
    <ChangeButton path={path} label="Open" body={() => ({}) as never} />,
    {},
    { operator },
  );
  fireEvent.click(await screen.findByText("Open"));
}

test("a change that needs 2FA links to it instead of showing its form", async () => {
  await open("/fees/withdraw", MISSING);
  const link = await screen.findByText(messages.setUp);
  expect(link.getAttribute("href")).toBe("https://pool.example/account/settings");
  expect(screen.queryByLabelText("Reason")).toBeNull();
});

test("a change that waits for new 2FA shows the command instead of its form", async () => {
  await open("/fees/withdraw", WAITING);
  expect((await screen.findByRole("code")).textContent).toBe(COMMAND);
  expect(screen.queryByLabelText("Reason")).toBeNull();
});

test("a pause has its form without 2FA", async () => {
  await open("/payouts/pause", MISSING);
  expect(await screen.findByLabelText("Reason")).toBeTruthy();
});

test.each([
  ["the settings", <Settings key="page" />],
  ["the branding", <Branding key="page" />],
  ["the to-do list", <Todo key="page" coins={[]} />],
])("the wait is shown in %s before anything is typed", async (_, page) => {
  renderPanel(page, {}, { operator: WAITING });
  await screen.findByText(/you can make changes only from .*2027/);
  expect(screen.getAllByRole("code").map((code) => code.textContent)).toContain(COMMAND);
});
