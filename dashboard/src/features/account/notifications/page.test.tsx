import { fireEvent, screen, waitFor, within } from "@testing-library/react";
import { expect, test } from "vitest";
import { type MockResponses, renderPage, serve } from "@/testing/render";
import NotificationsPage from "./page";
import UnsubscribePage from "./unsubscribe-page";

const BASE = "/api/v1/account";
const DONE = () => new Response(null, { status: 204 });
const MAIL = { id: 3, way: "mail", to: "a@example.org", state: "on", muted_kinds: [] };
const OFFER = { contacts_max: 5, ways: ["mail", "webhook"] };
const kinds = [
  { kind: "worker_silent", is_on: true, percent: null, finest: "worker" },
  { kind: "low_work", is_on: true, percent: 65, finest: "worker" },
  { kind: "payout_sent", is_on: true, percent: null, finest: "address" },
];

/** Renders the page and returns the bodies of its mutations. */
function open(responses: MockResponses = {}) {
  const requests = serve({
    [BASE]: { addresses: [{ address: "xet:a" }], items: [] },
    [`${BASE}/contacts`]: { ...OFFER, items: [MAIL] },
    [`${BASE}/notices/settings`]: { kinds, rules: [], hours: { time_zone: "UTC" } },
    [`${BASE}/notices/rules`]: DONE,
    ...responses,
  });
  renderPage(<NotificationsPage />);
  return () => requests.filter(({ method }) => method !== "GET").map(({ body }) => body);
}

const press = async (name: string) =>
  fireEvent.click(await screen.findByText(name, { selector: "button" }));
const fill = (label: string, value: string) =>
  fireEvent.change(screen.getByLabelText(label), { target: { value } });

test("a failed test message shows the server's error as text", async () => {
  open({ [`${BASE}/contacts/3/test`]: { result: "failed", words: "550 <b>who?</b>" } });
  await press("Send test");
  expect((await screen.findByText("550 <b>who?</b>")).parentElement?.textContent).toMatch(
    /^Not sent/,
  );
});

test("a webhook's secret is shown although its server rejected the code", async () => {
  const items: unknown[] = [];
  const sent = open({
    [`${BASE}/contacts`]: () => ({ ...OFFER, items }),
    [`POST ${BASE}/contacts`]: () => {
      items.push({ ...MAIL, way: "webhook", state: "unconfirmed" });
      return { id: 3, secret: "whsec_x", sending: { result: "failed", words: "401" } };
    },
  });
  await press("Add channel");
  fill("Channel type", "webhook");
  fill("URL", "https://example.org/hook");
  await press("Send code");
  await screen.findByText("whsec_x");
  screen.getByText("Resend code");
  expect(screen.queryByText("Send test")).toBeNull();
  expect(sent()).toEqual([{ way: "webhook", to: "https://example.org/hook" }]);
});

test("switching a kind off keeps its limit", async () => {
  const sent = open();
  fireEvent.click(await screen.findByLabelText("Low hashrate"));
  await waitFor(() =>
    expect(sent()).toEqual([{ rules: [{ kind: "low_work", is_on: false, percent: 65 }] }]),
  );
});

test("an exception about payouts names the address and no worker", async () => {
  const sent = open();
  await press("Add exception");
  fill("Alert type", "payout_sent");
  fireEvent.click(within(screen.getByLabelText("Add exception")).getByText("Save"));
  const rule = { kind: "payout_sent", is_on: false, percent: null, address: "xet:a" };
  await waitFor(() => expect(sent()).toEqual([{ rules: [rule] }]));
});

test.each([
  ["Attic", "rig7"],
  ["Shed", "Shed"],
  ["guess", "guess"],
])("an exception for the worker typed as %s names %s", async (typed, worker) => {
  const items = [
    { name: "rig7", private_name: "Attic" },
    { name: "rig8", private_name: "Shed" },
    { name: "Shed", private_name: null },
  ];
  const sent = open({ [`${BASE}/workers`]: { items, next_after: null } });
  await press("Add exception");
  fireEvent.change(screen.getByRole("combobox", { name: "Worker" }), { target: { value: typed } });
  fireEvent.click(within(screen.getByLabelText("Add exception")).getByText("Save"));
  await waitFor(() => expect(sent()).toMatchObject([{ rules: [{ worker }] }]));
});

test("the history shows a notification's subject and why it failed", async () => {
  const subjects = [{ worker: "one", name: "Cellar" }, { worker: "two" }];
  const about = { id: 1, kind: "worker_silent", contact: 9, way: "sms", subjects, more: 4 };
  open({
    [`${BASE}/notices`]: {
      items: [{ ...about, state: "failed", tries: 2, words: "barred", raised_at_ms: 0 }],
    },
  });
  const row = (await screen.findByText("Cellar, two, 4 more")).closest("tr");
  expect(row?.textContent).toMatch(/SMS.*Failed.*2 attempts: barred/);
});

test("an unsubscribe link takes effect only with its button", async () => {
  const requests = serve({ [BASE]: DONE });
  const posts = () => requests.filter(({ method }) => method === "POST").map(({ path }) => path);
  renderPage(<UnsubscribePage />, "/#abc");
  await screen.findByText("Unsubscribe");
  screen.getByText(/will receive only security alerts/);
  expect(posts()).toEqual([]);
  await press("Unsubscribe");
  await screen.findByText("You are unsubscribed");
  expect(posts()).toEqual([`${BASE}/unsubscribe/abc`]);
});
