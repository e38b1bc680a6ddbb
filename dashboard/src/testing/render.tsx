// Renders a component with a router, a query cache and a mock node.

import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import {
  createMemoryHistory,
  createRootRoute,
  createRoute,
  createRouter,
  RouterProvider,
} from "@tanstack/react-router";
import { render } from "@testing-library/react";
import type { ReactNode } from "react";
import { vi } from "vitest";

/**
 * Mock responses by path prefix, optionally preceded by the method ("PATCH /api/v1/…"). A number is
 * an error with that status, a function is called with the request, and a `Response` is sent
 * unchanged.
 */
export type MockResponses = Record<string, unknown>;

/** A request that the mock node received. */
export type RecordedRequest = {
  method: string;
  path: string;
  body: unknown;
  authorization: string | null;
};

/** Mocks a node, and returns the growing list of its requests. */
export function serve(responses: MockResponses): RecordedRequest[] {
  const all: RecordedRequest[] = [];
  const respond = async (input: string | Request, init: RequestInit = {}) => {
    const received = await read(input, init);
    all.push(received);
    return toResponse(await responseFor(responses, received), received.path);
  };
  vi.stubGlobal("fetch", vi.fn(respond));
  return all;
}

async function read(input: string | Request, init: RequestInit): Promise<RecordedRequest> {
  const url = typeof input === "string" ? input : input.url;
  const text = typeof init.body === "string" ? init.body : "";
  return {
    method: init.method ?? "GET",
    path: decodeURIComponent(new URL(url, location.origin).pathname),
    body: text === "" ? null : JSON.parse(text),
    authorization: new Headers(init.headers).get("authorization"),
  };
}

/** The longest matching prefix wins; one with a method beats one without. */
function responseFor(responses: MockResponses, received: RecordedRequest): unknown {
  const pathOf = (key: string) => key.slice(key.indexOf("/"));
  const [key] = Object.keys(responses)
    .filter(
      (known) =>
        `${received.method} ${received.path}`.startsWith(known) || fits(known, received.path),
    )
    .sort((a, b) => pathOf(b).length - pathOf(a).length || b.length - a.length);
  const response = key === undefined ? 404 : responses[key];
  return typeof response === "function" ? response(received) : response;
}

const fits = (key: string, path: string) => key.startsWith("/") && path.startsWith(key);

function toResponse(response: unknown, path: string): Response {
  if (response instanceof Response) return response.clone();
  if (typeof response === "number") return problem(response, "test", path, `Status ${response}`);
  return new Response(JSON.stringify(response), {
    headers: { "content-type": "application/json" },
  });
}

/** An error response in the node's format. */
export function problem(status: number, code: string, detail: string, title = "Refused"): Response {
  return new Response(JSON.stringify({ code, title, detail }), { status });
}

export function renderPage(element: ReactNode, path = "/") {
  const queryClient = new QueryClient({
    defaultOptions: { queries: { retry: false, changesWith: "nothing" } },
  });
  const root = createRootRoute();
  const route = createRoute({ getParentRoute: () => root, path: "$", component: () => element });
  const index = createRoute({ getParentRoute: () => root, path: "/", component: () => element });
  const router = createRouter({
    routeTree: root.addChildren([index, route]),
    history: createMemoryHistory({ initialEntries: [path] }),
  });
  const view = render(
    <QueryClientProvider client={queryClient}>
      <RouterProvider router={router as never} />
    </QueryClientProvider>,
  );
  return { ...view, queryClient, router };
}
