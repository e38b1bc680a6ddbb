// The account pages in situations that are hard to cause on real nodes: disabled accounts, expired
// authentication and lost responses.

import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { createMemoryHistory, createRouter, RouterProvider } from "@tanstack/react-router";
import { act, fireEvent, render, screen, waitFor, within } from "@testing-library/react";
import { expect, onTestFinished, test, vi } from "vitest";
import { learnBases, leaveBase } from "@/api/nodes";
import { securedStore } from "@/features/account/secured";
import SettingsTab from "@/features/miner/settings/tab";
import { rules } from "@/lib/messages";
import { entry, frame, ownData } from "@/lib/messages/account";
import { errors } from "@/lib/messages/errors";
import { login } from "@/lib/messages/login";
import { OF_OWNED, OWNED, settingsOf } from "@/testing/owner";
import { recorded } from "@/testing/recorded";
import {
  type MockResponses,
  problem,
  type RecordedRequest,
  renderPage,
  serve,
} from "@/testing/render";
import { routeTree } from ".";

const API = "/api/v1/account";
const SERVICE = {
  state: "on",
  is_registration_open: true,
  password_chars_min: 15,
  is_logged_in: true,
};
const DONE = new Response(null, { status: 204 });
const LOGGED_OUT = problem(401, "login_required", "over");
const TOO_OLD = problem(403, "step_up_required", "too old");
const RESPONSES = {
  [`${API}/service`]: SERVICE,
  [`GET ${API}`]: { name: "farm", coins: [], addresses: [] },
  [`GET ${API}/security`]: {
    pending: [],
    recovery_methods: [],
    passkeys: [],
    sessions: [],
    tokens: [],
    links: [],
  },
  [`GET ${API}/workers`]: { items: [] },
  [`GET ${API}/groups`]: { items: [] },
  [`POST ${API}/deletion/preview`]: { removed: [] },
  [`GET ${API}/series`]: { items: [], step_ms: 600_000 },
  [`GET ${API}/earnings`]: { items: [] },
  [`GET ${API}/payouts`]: { items: [] },
  [`GET ${API}/incentives`]: { standing: null, addresses: [], referrer: null },
  [`GET ${API}/addresses`]: { items: [{ address: OWNED, is_owned: false, miner: null }] },
};

function open(path: string, responses: MockResponses = {}) {
  const requests = serve({ ...RESPONSES, ...responses });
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
  const changes = () =>
    requests
      .filter(({ method, path }) => method !== "GET" && !path.endsWith("/preview"))
      .map(({ method }) => method);
  return { asked: requests, changes, queryClient, router };
}

async function enter(label: string, value: string) {
  const field = await screen.findByLabelText<HTMLInputElement>(label, { selector: "input" });
  fireEvent.change(field, { target: { value } });
  fireEvent.submit(field.form as HTMLFormElement);
}

async function requestDeletion(typed = "Farm ") {
  fireEvent.click(await screen.findByRole("button", { name: ownData.deleteTitle }));
  await enter(ownData.typeName("farm"), typed);
}

test.each([
  [{ state: "off" }, frame.closed.off],
  [404, frame.closed.off],
  [{ state: "tls_required" }, frame.closed.tls_required],
])("a pool that responds with %j shows no account features", async (service, messages) => {
  const { router } = open("/account/register", { [`${API}/service`]: service });
  await screen.findByText(messages);
  expect(document.querySelector("input, a[href^='/account']")).toBeNull();
  await act(() => router.navigate({ to: "/api" }));
  await screen.findByText("/api/v1/pool");
  expect(document.body.textContent).not.toContain(API);
});

test("a pool with accounts links to them and states what data it stores", async () => {
  open("/rules");
  await screen.findByText(rules.keptWithAccounts);
  expect(document.querySelector("header a[href='/account']")).toBeTruthy();
});

test("a change that needs step-up is repeated only after both factors", async () => {
  let isProved = false;
  const { changes } = open("/account/settings", {
    [`DELETE ${API}`]: () => (isProved ? DONE : TOO_OLD),
    [`GET ${API}`]: () => (isProved ? LOGGED_OUT : RESPONSES[`GET ${API}`]),
    [`${API}/step-up`]: ({ body }: RecordedRequest) => {
      isProved = JSON.stringify(body) === '{"password":" as typed ","code":"123456"}';
      return isProved ? DONE : problem(401, "second_factor_required", "");
    },
  });
  await requestDeletion();
  await enter(login.password, " as typed ");
  await enter(login.code, " 123456");
  await screen.findByText(entry.endings.deleted);
  expect(changes()).toEqual(["DELETE", "POST", "POST", "DELETE"]);
});

test("a wrong step-up keeps the session, and a declined one repeats nothing", async () => {
  const { changes } = open("/account/settings", {
    [`DELETE ${API}`]: TOO_OLD,
    [`${API}/step-up`]: problem(401, "login_wrong", "not the password"),
  });
  await requestDeletion();
  await enter(login.password, "wrong");
  await screen.findByText(errors.codes.login_wrong);
  fireEvent.click(within(screen.getByLabelText(login.stepUp.title)).getByLabelText("Close"));
  await screen.findByText(login.stepUp.declined);
  expect(changes()).toEqual(["DELETE", "POST"]);
});

test("deletion with the wrong name does nothing", async () => {
  const { changes } = open("/account/settings");
  await requestDeletion("barn");
  await screen.findByText(ownData.wrongName);
  expect(changes()).toEqual([]);
});

test("a deletion lists what ends, and names the account that the window shows", async () => {
  open("/account/settings", {
    [`POST ${API}/deletion/preview`]: { removed: [{ kind: "gateway_payments", name: "paypal" }] },
    [`DELETE ${API}`]: problem(403, "other_account", ""),
  });
  await requestDeletion();
  const effects = await screen.findByText(/^PayPal payouts end/);
  expect(effects.closest("dialog")?.textContent).toMatch(/referral code.*commissions.*are paid/);
  await screen.findByText(errors.codes.other_account);
  const [, init] = vi.mocked(fetch).mock.calls.find(([, it]) => it?.method === "DELETE") ?? [];
  expect(new Headers(init?.headers).get("x-raftpool-account")).toBe("farm");
});

test("a download names the account that the window shows, which changes only as a whole", async () => {
  let name = "farm";
  const { queryClient } = open("/account/settings", {
    [`GET ${API}`]: () => ({ name, coins: [], addresses: [] }),
    [`GET ${API}/export`]: problem(403, "other_account", ""),
  });
  const namedFor = (path: string) => {
    const [, init] = vi.mocked(fetch).mock.calls.findLast(([url]) => `${url}`.endsWith(path)) ?? [];
    return new Headers(init?.headers).get("x-raftpool-account");
  };
  const download = await screen.findByRole("button", { name: ownData.export });
  name = "shed";
  fireEvent.click(download);
  await screen.findByText(errors.codes.other_account);
  expect([namedFor("/export"), namedFor("/security")]).toEqual(["farm", "farm"]);

  await queryClient.invalidateQueries({ queryKey: ["account", "self"] });
  await screen.findByText("shed");
  expect(namedFor("/security")).toBe("shed");
});

test.each([false, true])("a reset undoes a 2FA change only if asked to: %s", async (reverts) => {
  const kept = [{ kind: "former_factors", set_at_ms: 1 }];
  const { asked } = open("/account/reset#token", {
    [`POST ${API}/reset/preview`]: ({ body }: RecordedRequest) => ({
      removed: [],
      restored: [],
      kept: "reverts_factors" in (body as object) ? [] : kept,
    }),
    [`POST ${API}/reset`]: DONE,
  });
  const choice = await screen.findByLabelText("I did not set this up");
  if (reverts) fireEvent.click(choice);
  await screen.findByText(entry.resetSubmit);
  await enter(entry.newPassword, "new");
  await screen.findByText(entry.resetDone, { exact: false });
  expect(asked.find(({ path }) => path === `${API}/reset`)?.body).toEqual({
    token: "token",
    password: "new",
    ...(reverts && { reverts_factors: true }),
  });
});

test("a reset passes on the receipt for its code, and a rejection names only the code", async () => {
  const { asked } = open("/account/reset#token", {
    [`POST ${API}/reset/preview`]: ({ body }: RecordedRequest) => {
      const { code } = body as { code?: string };
      if (code === "123456") return { removed: [], restored: [], kept: [], receipt: "accepted" };
      return problem(401, code ? "login_wrong" : "second_factor_required", "");
    },
    [`POST ${API}/reset`]: DONE,
  });
  await enter(entry.newPassword, "new");
  await enter(login.code, "000000");
  await screen.findByText(login.wrongFactor);
  await enter(login.code, "123456");
  fireEvent.click(await screen.findByText(entry.resetSubmit));
  await screen.findByText(entry.resetDone, { exact: false });
  const reset = asked.find(({ path }) => path === `${API}/reset`);
  expect(reset?.body).toMatchObject({ receipt: "accepted", password: "new" });
});

test("a change with a lost response is sent once, and never to another origin", async () => {
  learnBases(["https://other.example"]);
  leaveBase("");
  const { changes } = open("/account/settings", {
    [`DELETE ${API}`]: () => Promise.reject(new TypeError("connection lost")),
  });
  await requestDeletion();
  await screen.findByText(errors.codes.outcome_unknown);
  expect(changes()).toEqual(["DELETE"]);
  const urls = vi.mocked(fetch).mock.calls.map(([url]) => String(url));
  const elsewhere = urls.filter((url) => url.includes("other.example"));
  expect(elsewhere).not.toEqual([]);
  expect(elsewhere.filter((url) => url.includes(API))).toEqual([]);
});

test("an ended session is cleared with all its data", async () => {
  const { queryClient } = open("/account", { [`PUT ${API}/addresses`]: LOGGED_OUT });
  await screen.findByText("Tracked");
  await enter("XELIS address", OWNED);
  await screen.findByText(entry.endings.lost);
  const kept = () => JSON.stringify(queryClient.getQueriesData({}));
  await waitFor(() => expect(kept()).not.toMatch(/farm|xel:/));
});

test("the login form keeps its input during a refetch", async () => {
  const { queryClient } = open("/account/settings", { [`GET ${API}`]: LOGGED_OUT });
  const field = await screen.findByLabelText(login.name);
  await act(() => queryClient.invalidateQueries());
  expect(screen.getByLabelText(login.name)).toBe(field);
});

test("a visitor without a session requests the account only after logging in", async () => {
  const { asked } = open("/account", {
    [`${API}/service`]: { ...SERVICE, is_logged_in: false },
    [`POST ${API}`]: DONE,
  });
  await screen.findByLabelText(login.password);
  expect(asked.map(({ path }) => path)).not.toContain(API);
  await enter(login.name, "farm");
  await screen.findByText(frame.logOut);
});

test.each([true, false])(
  "the admin panel offers its login without a failing request only on its listener: %s",
  async (is_panel) => {
    const { asked } = open("/panel", {
      [`${API}/service`]: { ...SERVICE, is_logged_in: false, is_panel },
      [`POST ${API}`]: DONE,
    });
    const isOperatorRequested = () => asked.some(({ path }) => path === "/admin/v1/operator");
    if (is_panel) {
      await screen.findByLabelText(login.password);
      expect(isOperatorRequested()).toBe(false);
      await enter(login.name, "owner");
    }
    await waitFor(() => expect(isOperatorRequested()).toBe(true));
  },
);

test("an account that needs approval shows a notice", async () => {
  open("/account/register", { [`POST ${API}`]: { name: "farm", expires_at_ms: null } });
  await enter(login.name, "farm");
  expect(await screen.findByText(entry.awaitsApproval)).toBeTruthy();
});

test("a read-only link and one's own account never show each other's addresses", async () => {
  const { router } = open("/account/shared#rpl_secret", {
    [`GET ${API}/addresses`]: ({ authorization }: RecordedRequest) =>
      authorization === "Bearer rpl_secret" ? RESPONSES[`GET ${API}/addresses`] : { items: [] },
  });
  await screen.findByText("Tracked");
  expect(document.querySelector("main button")).toBeNull();
  await act(() => router.navigate({ to: "/account" }));
  await screen.findByText(frame.logOut);
  expect(screen.queryByText("Tracked")).toBeNull();
  await screen.findByText("No addresses yet");
});

test.each([true, false])(
  "settings open without a signature only if owned: %s",
  async (is_owned) => {
    const requests = serve({
      ...RESPONSES,
      [`GET ${API}`]: { name: "farm", coins: [], addresses: [{ address: OWNED, is_owned }] },
      [`${OF_OWNED}/settings`]: settingsOf(),
    });
    const { queryClient } = renderPage(<SettingsTab address={OWNED} />);
    await waitFor(() => expect(queryClient.getQueryData(["account", "self"])).toBeTruthy());
    await screen.findByText(is_owned ? "Minimum payout" : "Do you own this address?");
    expect(requests.some(({ path }) => path.endsWith("/settings"))).toBe(is_owned);
  },
);

test.each([true, false])(
  "the header offers to log in unless logged in: %s",
  async (is_logged_in) => {
    open("/rules", { [`${API}/service`]: { ...SERVICE, is_logged_in } });
    await screen.findByText("How do I get an alert when a worker goes offline?");
    const links = [...document.querySelectorAll("header a[href='/account']")];
    expect(links.map((link) => link.textContent)).toEqual([is_logged_in ? "Account" : "Log in"]);
  },
);

/** A node on which the visitor logs in, registers or tracks an address. */
function alertsNode(isLoggedIn: boolean) {
  let addresses: object[] | null = isLoggedIn ? [] : null;
  return {
    [`GET ${API}`]: () => (addresses ? { name: "farm", coins: [], addresses } : LOGGED_OUT),
    [`POST ${API}`]: ({ body }: RecordedRequest) => {
      const { address } = body as { address?: string };
      addresses = address ? [{ address }] : [];
      return { expires_at_ms: 1 };
    },
    [`PUT ${API}/addresses/${OWNED}`]: () => {
      addresses = [{ address: OWNED }];
      return DONE;
    },
    [`${API}/contacts`]: { contacts_max: 5, ways: ["mail"], items: [] },
    [`${API}/notices`]: 404,
    [`${OF_OWNED}/`]: 404,
    [OF_OWNED]: { ...recorded("/api/v1/miners/{address}"), address: OWNED },
  };
}

test("Alert me carries the address through registration to a new channel", async () => {
  open(`/miner/${OWNED}`, alertsNode(false));
  fireEvent.click(await screen.findByText("Alert me"));
  fireEvent.click(await screen.findByText(entry.register));
  const address = await screen.findByLabelText<HTMLInputElement>(entry.firstAddress);
  expect(address.value).toBe(OWNED);
  await enter(login.name, "farm");
  await screen.findByLabelText("Email address");
});

test("Alert me tracks the address after a login only when asked to", async () => {
  const { changes } = open(`/account/notifications?track=${OWNED}`, alertsNode(false));
  await enter(login.name, "farm");
  const track = await screen.findByText("Track this address");
  expect(changes()).toEqual(["POST"]);
  fireEvent.click(track);
  await screen.findByLabelText("Email address");
  expect(changes()).toEqual(["POST", "PUT"]);
});

test.each(["", "?track=nonsense"])("an account without addresses is warned%s", async (search) => {
  open(`/account/notifications${search}`, alertsNode(true));
  await screen.findByText(/does not track any address/);
  expect(screen.queryByLabelText("Email address")).toBeNull();
});

const SETUP = `/account/alerts?track=${OWNED}`;
const WITH_ALERTS = {
  ...SERVICE,
  is_logged_in: false,
  has_mail_alerts: true,
  has_telegram_alerts: true,
};

test("Alert me leads to a Telegram link with a password as the only field", async () => {
  const url = "https://t.me/bot?start=abc";
  const { asked } = open(SETUP, {
    ...alertsNode(false),
    [`${API}/service`]: WITH_ALERTS,
    [`POST ${API}/telegram-link`]: { id: 3, url },
  });
  fireEvent.click(await screen.findByText("Telegram"));
  await enter(login.password, "a long password");
  expect((await screen.findByText("Open Telegram")).getAttribute("href")).toBe(url);
  expect(asked.find(({ method }) => method === "POST")?.body).toMatchObject({
    name: expect.stringMatching(/^miner-\w+$/),
    address: OWNED,
  });
});

test("the dialog closes once a link has turned a disabled chat on again", async () => {
  const chat = { id: 3, way: "telegram", to: "123", state: "off", muted_kinds: [] };
  const { queryClient } = open("/account/notifications", {
    ...alertsNode(true),
    [`${API}/contacts`]: () => ({ contacts_max: 5, ways: ["telegram"], items: [chat] }),
  });
  fireEvent.click(await screen.findByRole("button", { name: "Add channel" }));
  await screen.findByLabelText("Chat ID");
  chat.state = "on";
  await act(() => queryClient.invalidateQueries());
  await waitFor(() => expect(screen.queryByLabelText("Chat ID")).toBeNull());
});

test("a rejected email address is corrected without a second registration", async () => {
  const { asked } = open(SETUP, {
    ...alertsNode(false),
    [`${API}/service`]: WITH_ALERTS,
    [`POST ${API}/contacts`]: ({ body }: RecordedRequest) =>
      (body as { to: string }).to.includes("@")
        ? { id: 3, sending: { result: "sent" } }
        : Response.json({ code: "bad_body", parameter: "to" }, { status: 400 }),
  });
  await enter("Email address", "typo");
  await screen.findByText(errors.subjects.to);
  await enter("Email address", "a@example.org");
  await screen.findByLabelText("Verification code");
  expect(asked.filter(({ method, path }) => method === "POST" && path === API)).toHaveLength(1);
});

test("the link of a verification email shows its code, and verifies only after a login", async () => {
  const { asked, changes } = open("/account/verify#3.01234567", {
    ...alertsNode(false),
    [`${API}/service`]: WITH_ALERTS,
    [`PUT ${API}/contacts/3/confirmation`]: () => new Response(null, { status: 204 }),
  });
  await screen.findByText("0123-4567");
  expect(changes()).toEqual([]);
  await enter(login.name, "farm");
  await screen.findByText(/The channel is verified/);
  const puts = asked.filter(({ method }) => method === "PUT");
  expect(puts.map(({ body }) => body)).toEqual([{ code: "01234567" }]);
});

test("a verification that fails can be tried again", async () => {
  const responses = [problem(429, "too_many_requests", ""), DONE];
  open("/account/verify#3.01234567", { [`PUT ${API}/contacts/3`]: () => responses.shift() });
  await screen.findByText(errors.codes.too_many_requests);
  fireEvent.click(screen.getByText("Try again"));
  await screen.findByText(/The channel is verified/);
});

test("registering with an address without shares explains why it is not tracked", async () => {
  const node = alertsNode(false);
  open("/account/register", {
    ...node,
    [`GET ${API}`]: { name: "farm", coins: [], addresses: [] },
  });
  await enter(entry.firstAddress, OWNED);
  await screen.findByText(/can be tracked after its first accepted share/);
});

test("after securing, the login form and the account warn of the protection that is off", async () => {
  securedStore.set({ is_second_factor_off: true, are_alerts_off: false });
  onTestFinished(() => securedStore.set(null));
  let isLoggedIn = false;
  open("/account", {
    [`GET ${API}`]: () => (isLoggedIn ? RESPONSES[`GET ${API}`] : LOGGED_OUT.clone()),
    [`GET ${API}/security`]: { has_totp: true, passkeys: [], are_alerts_off: true },
    [`POST ${API}/session`]: {},
  });
  await screen.findByRole("link", { name: "Turn on 2FA" });
  isLoggedIn = true;
  fireEvent.submit(screen.getByLabelText<HTMLInputElement>("Password").form as Element);
  await screen.findByRole("link", { name: "Turn on alerts" });
  expect(screen.queryByText("Turn on 2FA")).toBeNull();
});
