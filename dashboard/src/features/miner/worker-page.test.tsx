import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { createMemoryHistory, createRouter, RouterProvider } from "@tanstack/react-router";
import { render, waitFor } from "@testing-library/react";
import { expect, test } from "vitest";
import { routeTree } from "@/routes";
import { serve } from "@/testing/render";

const address = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";

test("the link to a worker with a shortened name opens that worker", async () => {
  const requests = serve({});
  const queryClient = new QueryClient();
  const history = createMemoryHistory();
  const router = createRouter({ routeTree, context: { queryClient }, history });
  const params = { address, worker: "***4~1" };
  router.history.push(router.buildLocation({ to: "/miner/$address/$worker", params }).href);
  render(
    <QueryClientProvider client={queryClient}>
      <RouterProvider router={router as never} />
    </QueryClientProvider>,
  );
  await waitFor(() =>
    expect(requests.map(({ path }) => path)).toContain(`/api/v1/miners/${address}/workers/***4~1`),
  );
});
