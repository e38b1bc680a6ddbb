// The pool's branding. A node embeds it in the page, so that the first paint already has it.

import { queryOptions, useQuery } from "@tanstack/react-query";
import { common } from "@/lib/messages";
import { client, dataOf } from "./client";
import type { components } from "./schema";

export type Branding = components["schemas"]["Branding"];

const DEFAULT: Branding = {
  name: common.poolName,
  logo_path: null,
  palette: null,
  headline: null,
  announcement: null,
  links: [],
  has_terms: false,
};

/** Absent on the development server, and when the node could not read its ledger in time. */
function embedded(): Branding | undefined {
  const text = document.getElementById("branding")?.textContent;
  return text ? JSON.parse(text) : undefined;
}

const brandingQuery = queryOptions({
  queryKey: ["branding"],
  changesWith: ["branding"],
  queryFn: ({ signal }): Promise<Branding> => dataOf(client.GET("/api/v1/branding", { signal })),
  initialData: embedded,
  staleTime: 60_000,
});

export function useBranding(): Branding {
  return useQuery(brandingQuery).data ?? DEFAULT;
}
