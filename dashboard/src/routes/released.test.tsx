// The URLs that the previous release shows or sends, as bookmarks and notifications have them.

import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { createMemoryHistory, RouterProvider } from "@tanstack/react-router";
import { fireEvent, render, screen, waitFor } from "@testing-library/react";
import { describe, expect, test } from "vitest";
import { createAppRouter } from "@/app/router";
import { OWNED } from "@/testing/owner";
import { type MockResponses, problem, serve } from "@/testing/render";

const API = "/api/v1/account";
const MINER = `/miner/${OWNED}`;

const URLS = [
  "/",
  "/?range=week",
  `/start?address=${OWNED}`,
  "/start?ref=ABCD2345",
  MINER,
  `${MINER}?tab=workers`,
  `${MINER}?tab=earnings&view=fees#tabs`,
  `${MINER}?tab=payouts`,
  `${MINER}?tab=settings`,
  `${MINER}/rig-1?range=week`,
  "/blocks?state=settled",
  `/blocks/${"ab".repeat(32)}?miner=${OWNED}`,
  "/payouts",
  "/bonus?day=20002",
  "/calculator",
  "/status",
  "/api",
  "/rules",
  "/terms",
  "/account",
  "/account/workers",
  "/account/workers?group=7&range=week",
  "/account/payouts",
  "/account/payouts?sale=7",
  "/account/payouts?view=fees",
  `/account/notifications?track=${OWNED}`,
  `/account/alerts?track=${OWNED}`,
  "/account/settings",
  "/account/register",
  "/account/forgot",
  "/account/verify#3.01234567",
  "/account/reset#secret",
  "/account/unsubscribe#secret",
  "/account/shared#rpl_secret",
  "/account/shared/workers#rpl_secret",
];

function open(url: string, basepath: string, responses: MockResponses = {}) {
  serve({
    [`${API}/service`]: { state: "on", is_logged_in: false },
    [API]: problem(401, "login_required", ""),
    ...responses,
  });
  const queryClient = new QueryClient({
    defaultOptions: { queries: { retry: false, changesWith: "nothing" } },
  });
  const router = createAppRouter(queryClient, basepath);
  const history = createMemoryHistory({ initialEntries: [basepath + url] });
  router.update({ ...router.options, history });
  render(
    <QueryClientProvider client={queryClient}>
      <RouterProvider router={router} />
    </QueryClientProvider>,
  );
  return history;
}

describe.each(["", "/coins/dozen"])("with the prefix '%s', before login", (prefix) => {
  test.each(URLS)("%s opens", async (url) => {
    const history = open(url, prefix);
    await waitFor(() => expect(document.querySelector("main :is(h1, h2)")).toBeTruthy());
    await waitFor(() => expect(decodeURIComponent(history.location.href)).toBe(prefix + url));
    expect(screen.queryByText(/^(Page not found|Something went wrong)$/)).toBeNull();
    expect(history.length).toBe(1);
  });
});

test.each([
  ["/account", "Overview"],
  ["/account/workers", "Workers"],
  ["/account/payouts", "Payouts"],
  ["/account/notifications", "Alerts"],
  ["/account/settings", "Settings"],
])("an email's link to %s opens the tab %s after the login", async (url, name) => {
  open(url, "", {
    [`${API}/`]: 404,
    [API]: { name: "farm", coins: [], addresses: [] },
    [`POST ${API}/session`]: {},
  });
  fireEvent.submit((await screen.findByLabelText<HTMLInputElement>("Password")).form as Element);
  const current = "nav[aria-label='Account sections'] [aria-current]";
  await waitFor(() => expect(document.querySelector(current)?.textContent).toBe(name));
});
