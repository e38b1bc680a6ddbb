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
  ["a valid code is announced and in the command", true],
  ["an invented code is neither announced nor in the command", false],
])("%s", async (_, is_valid) => {
  captureInvitation(`?ref=${CODE}`);
  const endpoint = { protocol: "stratum", host: "a", port: 1, encryption: "plain" };
  serve({
    ...ON,
    "/api/v1/connect": { nodes: [{ id: 1, api_url: null, endpoints: [endpoint] }] },
    [`/api/v1/referral-codes/${CODE}`]: { is_valid },
  });
  renderPage(<StartPage />);
  const panel = await screen.findByRole("region", { name: start.command.title });
  expect(panel.textContent?.includes(`--password ref=${CODE}`)).toBe(is_valid);
  expect(screen.queryByText(/You were referred/) !== null).toBe(is_valid);
});
