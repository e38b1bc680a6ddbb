import { screen } from "@testing-library/react";
import { expect, test, vi } from "vitest";
import { captureInvitation } from "@/api/invitation";
import { start } from "@/lib/messages";
import { CODE, ON } from "@/testing/incentives";
import { renderPage, serve } from "@/testing/render";
import StartPage from "./page";

vi.mock("@tanstack/react-router", async (original) => ({
  ...(await original<object>()),
  getRouteApi: () => ({ useSearch: () => ({}) }),
}));
vi.mock("@/api/links", () => ({ useLinks: () => ({ prefix: "xel" }) }));
vi.mock("./endpoints-panel", () => ({ EndpointsPanel: () => null }));

test.each([
  ["a valid code is announced and in the command", true, true],
  ["before the upgrade is finalized, the code is not in the command", true, false],
  ["an invented code is neither announced nor in the command", false, false],
])("%s", async (_, is_valid, applies_at_login) => {
  captureInvitation(`?ref=${CODE}`);
  const endpoint = { protocol: "stratum", host: "a", port: 1, encryption: "plain" };
  serve({
    ...ON,
    "/api/v1/connect": { nodes: [{ id: 1, api_url: null, endpoints: [endpoint] }] },
    [`/api/v1/referral-codes/${CODE}`]: { is_valid, applies_at_login },
  });
  renderPage(<StartPage />);
  const panel = await screen.findByRole("region", { name: start.command.title });
  expect(panel.textContent?.includes(`--password ref=${CODE}`)).toBe(applies_at_login);
  expect(screen.queryByText(/You were referred/) !== null).toBe(is_valid);
});
