// Every page must render and show an explanation when no node responds, and when the pool has no
// data yet.

import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { createMemoryHistory, createRouter, RouterProvider } from "@tanstack/react-router";
import { render, screen, waitFor } from "@testing-library/react";
import { expect, test, vi } from "vitest";
import { common, miner } from "@/lib/messages";
import { type MockResponses, serve } from "@/testing/render";
import { routeTree } from ".";

const ADDRESS = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
const PAGES = [
  "/",
  "/start",
  `/miner/${ADDRESS}`,
  `/miner/${ADDRESS}/rig1`,
  "/blocks",
  `/blocks/${"ab".repeat(32)}`,
  "/payouts",
  "/bonus",
  "/bonus?day=20002",
  "/calculator",
  "/status",
  "/api",
  "/rules",
  "/terms",
];

async function open(path: string, responses: MockResponses) {
  serve(responses);
  const queryClient = new QueryClient({
    defaultOptions: { queries: { retry: false, changesWith: "nothing" } },
  });
  const history = createMemoryHistory({ initialEntries: [path] });
  const router = createRouter({ routeTree, context: { queryClient }, history });
  render(
    <QueryClientProvider client={queryClient}>
      <RouterProvider router={router as never} />
    </QueryClientProvider>,
  );
  const main = await screen.findByRole("main");
  await waitFor(() => expect(main.querySelector("h1, h2")).toBeTruthy());
  return main;
}

test.each(PAGES)("%s shows an error when no node responds", async (path) => {
  const main = await open(path, { "/": 500 });
  await waitFor(() => expect(main.querySelector('[aria-busy="true"]')).toBeNull());
  expect(screen.queryByText(common.crashed.title)).toBeNull();
  if (path !== "/api" && path !== "/rules") {
    const retries = await screen.findAllByRole("button", { name: common.retry });
    expect(retries.length).toBeGreaterThan(0);
  }
});

test("an address that never mined is distinguished from an invalid one", async () => {
  await open(`/miner/${ADDRESS}`, { "/": 404 });
  expect(await screen.findByText(miner.unknown.title)).toBeTruthy();
});

test("an invalid address is rejected without a request", async () => {
  await open(`/miner/${ADDRESS.replace("vs3", "vs4")}`, { "/": 404 });
  expect(await screen.findByText(miner.invalid)).toBeTruthy();
  const requests = vi.mocked(fetch).mock?.calls ?? [];
  expect(requests.filter(([url]) => String(url).includes("/miners/"))).toEqual([]);
});

test("unknown ranges, filters and tabs are dropped from the URL", async () => {
  await open("/blocks?state=nonsense&range=99y&tab=%3Cscript%3E", { "/": 404 });
  expect(screen.getByRole("radio", { name: /^All/ })).toHaveProperty("checked", true);
});
