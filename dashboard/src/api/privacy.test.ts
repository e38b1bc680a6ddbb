import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { act, renderHook, waitFor } from "@testing-library/react";
import { createElement, type ReactNode } from "react";
import { expect, test } from "vitest";
import { OWNED, settingsOf } from "@/testing/owner";
import { recordedResponses } from "@/testing/recorded";
import { serve } from "@/testing/render";
import { accountQuery, addressesQuery, handleLogout } from "./account";
import { panelCoinsQuery, useIncome } from "./panel";
import { clearPrivateData } from "./privacy";
import { poolQuery } from "./queries";
import { useChange } from "./settings-change";

function open() {
  serve({
    ...recordedResponses(),
    "/admin/v1/coins": { coins: [] },
    "/admin/v1/income": { days: [] },
    "/api/v1/account": { name: "farm" },
    "/api/v1/account/addresses": { items: [] },
  });
  const client = new QueryClient({
    defaultOptions: { queries: { retry: false, changesWith: "nothing" } },
  });
  const wrapper = ({ children }: { children: ReactNode }) =>
    createElement(QueryClientProvider, { client }, children);
  const keys = () => client.getQueriesData({}).map(([key]) => key);
  return { client, wrapper, keys };
}

test("the panel's logout clears the income, whose key is outside the panel's", async () => {
  const { client, wrapper, keys } = open();
  const { result, unmount } = renderHook(() => useIncome(0, 1), { wrapper });
  await waitFor(() => expect(result.current.data).toEqual([]));
  await Promise.all([client.fetchQuery(panelCoinsQuery), client.fetchQuery(poolQuery)]);
  unmount();
  clearPrivateData(client);
  expect(keys()).toEqual([poolQuery.queryKey]);
});

test("an account's logout leaves only public data and the fact that nobody is logged in", async () => {
  const { client, keys } = open();
  await client.fetchQuery(accountQuery);
  await client.fetchQuery(addressesQuery);
  await client.fetchQuery(panelCoinsQuery);
  await client.fetchQuery(poolQuery);
  handleLogout(client);
  expect(keys()).toEqual([accountQuery.queryKey, poolQuery.queryKey]);
  expect(client.getQueryData(accountQuery.queryKey)).toBeNull();
});

test("the response to a change does not restore settings that were cleared", async () => {
  const { wrapper, keys } = open();
  const { result } = renderHook(() => useChange(OWNED, async () => settingsOf()), { wrapper });
  act(() => result.current.send(null));
  await waitFor(() => expect(result.current.state).toBe("saved"));
  expect(keys()).toEqual([]);
});
