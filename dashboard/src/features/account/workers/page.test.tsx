import { fireEvent, screen, waitFor } from "@testing-library/react";
import { afterEach, expect, test, vi } from "vitest";
import { type AccountWorker, changeWorkers } from "@/api/groups";
import { readOnlyLink } from "@/api/private";
import { errors } from "@/lib/messages/errors";
import { type MockResponses, problem, renderPage, serve } from "@/testing/render";
import WorkersPage from "./page";

const BASE = "/api/v1/account";
const DONE = () => new Response(null, { status: 204 });
const counts = { hashrate: 5, shares: 9, rejects: { stale: 1 }, last_share_at_ms: null };
const figures = { ...counts, workers: { active: 1, offline: 1 }, cleared: 0 };
const NORTH = { id: 7, name: "North", prefixes: [{ text: "", address: "xet:b" }], figures };
const worker = (address: string, name: string) => ({
  ...counts,
  address,
  name,
  state: "ok",
  hashrates: { ten_minutes: 5, day: 5 },
});
const day = (start_ms: number, earned_atomic: string) => ({ start_ms, work: "1", earned_atomic });

afterEach(() => {
  readOnlyLink.set(null);
});

/** Renders the page and returns the bodies of its mutations. */
function open(path: string, responses: MockResponses = {}) {
  const requests = serve({
    [BASE]: { addresses: [{ address: "xet:a" }, { address: "xet:b" }] },
    [`${BASE}/groups`]: { items: [NORTH], ungrouped: figures, is_complete: true },
    [`${BASE}/groups/7/series`]: { items: [], step_ms: 600_000, next_before_ms: 5 },
    [`${BASE}/groups/7/earnings`]: {
      items: [day(86_400_000, "150000000"), day(0, "25000000")],
      is_shortened: true,
    },
    [`${BASE}/workers`]: { items: [worker("xet:a", "one"), worker("xet:b", "two")] },
    [`PATCH ${BASE}/workers`]: DONE,
    [`PATCH ${BASE}/groups/7`]: DONE,
    ...responses,
  });
  renderPage(<WorkersPage />, path);
  return () => requests.filter(({ method }) => method !== "GET").map(({ body }) => body);
}

const press = async (name: string) =>
  fireEvent.click(await screen.findByText(name, { selector: "button" }));
const fill = (label: string, value: string) =>
  fireEvent.change(screen.getByLabelText(label), { target: { value } });

test("only selected workers that match the search are moved", async () => {
  let items = [worker("xet:a", "one"), worker("xet:b", "two")];
  const sent = open("/", { [`${BASE}/workers`]: () => ({ items }) });
  const all = await screen.findByLabelText("Select all shown");
  expect(screen.queryByLabelText("Move to")).toBeNull();
  fireEvent.click(all);
  screen.getByText("2 selected");
  items = items.slice(1);
  fill("Search workers", "tw");
  await screen.findByText("1 selected");
  fill("Move to", "7");
  await press("Move");
  await waitFor(() =>
    expect(sent()).toEqual([{ workers: [{ address: "xet:b", worker: "two" }], group: 7 }]),
  );
});

test("a group filters the one list of workers, and All workers removes the filter", async () => {
  open("/");
  const filters = () =>
    vi
      .mocked(fetch)
      .mock.calls.map(([url]) => new URL(String(url), location.origin))
      .filter(({ pathname }) => pathname === `${BASE}/workers`)
      .map(({ searchParams }) => searchParams.get("group"));
  await screen.findByText("two");
  fireEvent.click(screen.getByRole("link", { name: /^North/ }));
  await screen.findByRole("heading", { name: "North" });
  await waitFor(() => expect(filters()).toEqual([null, "7"]));
  expect(screen.getByRole("link", { current: "page" }).textContent).toMatch(/^North/);
  expect(screen.getAllByRole("region", { name: "Workers" })).toHaveLength(1);
  fireEvent.click(screen.getByText("All workers"));
  await screen.findByRole("link", { name: "All workers", current: "page" });
  expect(screen.queryByRole("heading", { name: "North" })).toBeNull();
});

test("a large selection is split into several requests", async () => {
  const requests = serve({ [BASE]: DONE });
  await changeWorkers(
    Array<AccountWorker>(1_001).fill({ address: "xet:a", name: "one" } as AccountWorker),
    { group: 7 },
  );
  expect(requests.map(({ body }) => (body as { workers: [] }).workers.length)).toEqual([1_000, 1]);
});

test("prefix lists are split, empty lines skipped, and a rejection keeps the form", async () => {
  const sent = open("/", { [`POST ${BASE}/groups`]: problem(409, "refused", "") });
  await press("New group");
  fill("Name", "North");
  fill("Name prefix", "a-, b-");
  await press("Add prefix");
  await press("Create group");
  await screen.findByText(errors.codes.refused);
  expect(sent()).toMatchObject([{ name: "North", prefixes: [{ text: "a-" }, { text: "b-" }] }]);
});

test("renaming keeps a prefix that takes a whole address", async () => {
  const sent = open("/?group=7");
  await press("Edit group");
  fill("Name", "South");
  await press("Save");
  await waitFor(() =>
    expect(sent()).toEqual([{ name: "South", prefixes: [{ text: "*", address: "xet:b" }] }]),
  );
});

test("a read-only link shows a group's earnings and omissions, and no controls", async () => {
  readOnlyLink.set("rpl_x");
  open("/?group=7");
  await screen.findByText("1.75000000");
  await screen.findByText(/the chart shows only the most recent part/);
  await screen.findByText("two");
  screen.getByText(/too many credits to total are not shown/);
  expect(screen.queryByText("Edit group")).toBeNull();
  expect(screen.queryAllByLabelText(/^(Select|Rename) /)).toEqual([]);
});
