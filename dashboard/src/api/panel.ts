// The admin panel's API client, typed by the panel's OpenAPI document.

import { keepPreviousData, queryOptions, useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import { timed } from "@/lib/clock";
import { coin } from "@/lib/coin";
import { SPAN } from "@/lib/time";
import type { components, paths } from "./panel-schema";
import { PRIVATE } from "./privacy";
import { panelRequest, readShownAccount } from "./private";

export const ADMIN = "/admin/v1";
export const PANEL_KEY = ["panel"];
/** Most reads include the state of nodes and wallets, which no event announces. */
const REFRESH_MS = 4_000;
/** For reads that scan: a search, the journal or every balance. */
export const SLOW_REFRESH_MS = 10_000;
const TYPING_PAUSE_MS = 250;
/** The number of empty search pages that are skipped automatically. */
const EMPTY_PAGES_MAX = 20;

type Below<P> = P extends `${typeof ADMIN}${infer Rest}` ? Rest : never;
type Served<M extends string> = {
  [P in keyof paths as paths[P] extends Record<M, object> ? Below<P> : never]: paths[P][M &
    keyof paths[P]];
};
type Json<T> = { content: { "application/json": T } };
type ResponseOf<O> = O extends { responses: { 200: Json<infer T> } } ? T : never;

export type Schemas = components["schemas"];
export type ReadPath = keyof Served<"get">;
export type ChangePath = keyof Served<"post">;
export type Read<P extends ReadPath> = ResponseOf<Served<"get">[P]>;
export type Done<P extends ChangePath> = ResponseOf<Served<"post">[P]>;
/** A request body without the reason. */
export type Sent<P extends ChangePath> = Served<"post">[P] extends { requestBody: Json<infer T> }
  ? Omit<T, "reason">
  : never;

export type Exported = "sales" | "payouts" | "changes";

type Query = Record<string, string | number | null | undefined>;

type ReadOptions = { of?: string; query?: Query; isOnce?: boolean; coinName?: string };

/** A polling query for a path, with `of` as its path parameter. */
export function readQuery<P extends ReadPath>(
  path: P,
  { of = "", query, isOnce = false, coinName }: ReadOptions = {},
) {
  const resource = resourceOf(path, of, coinName);
  const url = query ? `${resource}?${textOf(query)}` : resource;
  return queryOptions({
    queryKey: [...PANEL_KEY, url],
    changesWith: isOnce ? "nothing" : "polling",
    meta: PRIVATE,
    queryFn: ({ signal }) => panelRequest<Read<P>>("GET", url, undefined, signal),
    refetchInterval: ({ state }) => (isOnce || state.data === undefined ? false : REFRESH_MS),
    refetchOnWindowFocus: ({ state }) => !isOnce && state.data !== undefined,
  });
}

/** The operator who is logged in. The response also has the pool's time. */
export const operatorQuery = queryOptions({
  ...readQuery("/operator"),
  meta: PRIVATE,
  queryFn: ({ client, queryKey, signal }) =>
    readShownAccount(client, queryKey, () =>
      timed(
        panelRequest<Read<"/operator">>("GET", `${ADMIN}/operator`, undefined, signal),
        (it) => it.now_ms,
      ),
    ),
});

export function useRead<P extends ReadPath>(path: P, options?: ReadOptions) {
  return useQuery(readQuery(path, options));
}

/**
 * A paginated query, which is polled while it has one page. A search scans a bounded number of
 * rows, so a page may be empty.
 */
export function useList<P extends ReadPath, Row>(
  path: P,
  query: Query,
  rowsOf: (page: Read<P>) => readonly Row[],
  { of = "", coinName }: Pick<ReadOptions, "of" | "coinName"> = {},
) {
  const resource = resourceOf(path, of, coinName);
  const list = useInfiniteQuery({
    queryKey: [...PANEL_KEY, resource, query],
    changesWith: "polling",
    meta: PRIVATE,
    initialPageParam: {} as Query,
    queryFn: ({ pageParam, signal }) =>
      panelRequest<Read<P>>(
        "GET",
        `${resource}?${textOf({ ...query, ...pageParam })}`,
        undefined,
        signal,
      ),
    getNextPageParam: (page) => cursorOf(page as object),
    refetchInterval: ({ state }) =>
      state.data?.pages.length === 1 && (query.search ? SLOW_REFRESH_MS : REFRESH_MS),
  });
  const pages = list.data?.pages;
  const rows = pages?.flatMap(rowsOf);
  const count = pages?.length ?? 0;
  const isLooking = rows?.length === 0 && list.hasNextPage && count < EMPTY_PAGES_MAX;
  const { fetchNextPage } = list;
  useEffect(() => {
    if (isLooking && count > 0) void fetchNextPage();
  }, [isLooking, count, fetchNextPage]);
  const data = isLooking ? undefined : rows;
  return { ...list, first: pages?.[0], data, isPolled: count <= 1 };
}

/** What the incentives would have cost. The node reads a few thousand miners per request. */
export function useForecast(settings: Schemas["AdminSettings"]) {
  const path = "/settings/forecast";
  const [minersRead, setMinersRead] = useState(0);
  const query = useQuery({
    // Outside PANEL_KEY, or every change would wait until it is recomputed.
    queryKey: [path, settings],
    changesWith: "nothing",
    meta: PRIVATE,
    gcTime: 0,
    staleTime: Number.POSITIVE_INFINITY,
    queryFn: async ({ signal }) => {
      for (;;) {
        const response = await panelRequest<Done<typeof path>>(
          "POST",
          ADMIN + path,
          { settings },
          signal,
        );
        if (response.cost) return response.cost;
        setMinersRead(response.miners_read);
      }
    },
  });
  return { query, minersRead };
}

/** The node's errors and warnings about proposed settings. The last result stays while typing. */
export function useSettingsReview(settings: Schemas["AdminSettings"], enabled = true) {
  const path = "/settings/review";
  return useQuery({
    queryKey: [path, settings],
    changesWith: "nothing",
    meta: PRIVATE,
    enabled,
    gcTime: 0,
    staleTime: Number.POSITIVE_INFINITY,
    placeholderData: keepPreviousData,
    queryFn: async ({ signal }) => {
      await pauseForTyping(signal);
      return panelRequest<Done<typeof path>>("POST", ADMIN + path, { settings }, signal);
    },
  });
}

/**
 * The pages of income of a range of days. A day can appear on two pages. Days that are over never
 * change, so they are read once; without `lastDay`, the range is open and polled.
 */
export function useIncome(firstDay: number, lastDay: number | null, coinName?: string) {
  const resource = resourceOf("/income", "", coinName);
  const since_ms = firstDay * SPAN.DAY;
  const isOpen = lastDay === null;
  return useQuery({
    queryKey: [...(isOpen ? PANEL_KEY : []), resource, since_ms, lastDay],
    changesWith: isOpen ? "polling" : "nothing",
    meta: PRIVATE,
    refetchInterval: isOpen && SLOW_REFRESH_MS,
    ...(!isOpen && { staleTime: Number.POSITIVE_INFINITY }),
    queryFn: async ({ signal }) => {
      const days: Schemas["IncomeDay"][] = [];
      let cursor: Query | null = isOpen || firstDay <= lastDay ? {} : null;
      while (cursor !== null) {
        const url: string = `${resource}?${textOf({ since_ms, ...cursor })}`;
        const page = await panelRequest<Read<"/income">>("GET", url, undefined, signal);
        const wanted = page.days.filter(({ day }) => lastDay === null || day <= lastDay);
        days.push(...wanted);
        cursor = wanted.length < page.days.length ? null : cursorOf(page);
      }
      return days;
    },
  });
}

/** A period as CSV, which the node sends in parts. */
export async function exportCsv(subject: Exported | "income", period: Query): Promise<string> {
  let csv = "";
  let cursor: Query | null = {};
  while (cursor !== null) {
    const url: string = `${ADMIN}/${subject}/export?${textOf({ ...period, ...cursor })}`;
    const part = await panelRequest<Read<`/${typeof subject}/export`>>("GET", url);
    csv += part.csv;
    cursor = cursorOf(part);
  }
  return csv;
}

/** Outside PANEL_KEY, because no change in the panel affects it. */
export const panelCoinsQuery = queryOptions({
  queryKey: ["/coins"],
  changesWith: ["coins"],
  meta: PRIVATE,
  queryFn: () => readOnce("/coins"),
  staleTime: 300_000,
});

function readOnce<P extends ReadPath>(path: P) {
  return panelRequest<Read<P>>("GET", ADMIN + path);
}

/** With the binding of its preview, the change applies only while that preview holds. */
export function change<P extends ChangePath>(
  path: P,
  sent: Sent<P>,
  reason: string,
  binding?: string,
) {
  const query = binding ? `?${textOf({ binding })}` : "";
  return panelRequest<Done<P>>("POST", ADMIN + path + query, { ...sent, reason });
}

/** What a change would do, or why it would fail. It is polled. */
export function usePreview(path: ChangePath, sent: object | undefined, isTyped: boolean) {
  return useQuery({
    // Outside PANEL_KEY, or a change would wait for the preview of its own repetition.
    queryKey: [path, "preview", sent],
    changesWith: "polling",
    meta: PRIVATE,
    enabled: sent !== undefined,
    gcTime: 0,
    refetchInterval: REFRESH_MS,
    queryFn: async ({ signal }): Promise<{ preview?: Schemas["Preview"]; error?: Error }> => {
      if (isTyped) await pauseForTyping(signal);
      const [url, body] = [`${ADMIN}${path}/preview`, { ...sent, reason: "preview" }];
      return panelRequest<Schemas["Preview"]>("POST", url, body, signal).then(
        (preview) => ({ preview }),
        (error: Error) => ({ error }),
      );
    },
  });
}

/** The next keystroke aborts a query before it has sent anything. */
async function pauseForTyping(signal: AbortSignal) {
  await new Promise((resolve) => setTimeout(resolve, TYPING_PAUSE_MS));
  signal.throwIfAborted();
}

/** The prefix of the page's own coin is added when the request is sent. */
function resourceOf(path: string, of: string, coinName = coin.name): string {
  const prefix = coinName === coin.name ? "" : `/coins/${coinName}`;
  return ADMIN + prefix + path.replace(/\{.*\}/, () => encodeURIComponent(of));
}

/** Each `next_x` field of a page is the value of the parameter `x` for the next page. */
function cursorOf(page: object): Query | null {
  const next = Object.entries(page).filter(
    ([name, value]) => name.startsWith("next_") && value !== null,
  );
  return next.length === 0
    ? null
    : Object.fromEntries(next.map(([name, value]) => [name.replace("next_", ""), value]));
}

function textOf(query: Query): URLSearchParams {
  const defined = Object.entries(query).filter(
    ([, value]) => value !== undefined && value !== null,
  );
  return new URLSearchParams(defined.map(([name, value]) => [name, String(value)]));
}
