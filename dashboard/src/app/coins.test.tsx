import { QueryClient } from "@tanstack/react-query";
import { fireEvent, screen, waitFor, within } from "@testing-library/react";
import { afterEach, expect, test, vi } from "vitest";
import { EventStream } from "@/api/events";
import { learnBases, leaveBase } from "@/api/nodes";
import { formatAmount, parseAmount, plainAmount } from "@/lib/amount";
import { resetPoolTime } from "@/lib/clock";
import { coin, forCoin, loadAdapter, samePageIn, selectCoin } from "@/lib/coin";
import { DOZEN, only, openSite } from "@/testing/coins";
import { OWNED } from "@/testing/owner";
import { problem, serve } from "@/testing/render";
import { openCoin } from "./open-coin";

const API = "/api/v1/coins/dozen";
const hrefOf = (element: HTMLElement) => element.getAttribute("href");

afterEach(() => {
  // A panel that loads slowly sets the pool's clock back, and later files share that module.
  resetPoolTime();
});

async function switchLinks(current: string) {
  fireEvent.click(await screen.findByRole("button", { name: `Coin: ${current}` }));
  return within(await screen.findByRole("dialog", { name: "Coin" })).getAllByRole("link");
}

test("the default coin opens without a request, and its prefix is dropped", async () => {
  const requests = serve({});
  history.replaceState(null, "", "/coins/XELIS/blocks?state=settled#top");
  expect(await openCoin(new QueryClient())).toBe("");
  expect(location.href).toBe(`${location.origin}/blocks?state=settled#top`);
  expect(requests).toEqual([]);
});

test("a pool with one coin has no switch", async () => {
  const { asked } = await openSite("/blocks", [], { "/api/v1/account/service": { state: "on" } });
  await screen.findByRole("link", { name: "Log in" });
  await screen.findByRole("heading", { name: "Late blocks" });
  expect(asked.map(({ path }) => path)).toContain("/api/v1/coins");
  expect(screen.queryByRole("button", { name: /^Coin/ })).toBeNull();
});

test("a coin's page requests only that coin's data and keeps its prefix in links", async () => {
  const { asked, router } = await openSite("/coins/Dozen/blocks?state=settled", [DOZEN]);
  await screen.findByRole("heading", { level: 1, name: "Blocks" });
  const links = await switchLinks("Dozen");
  expect(links.map(hrefOf)).toEqual(["/blocks", "/coins/dozen/blocks"]);
  expect(document.activeElement).toBe(links[0]);
  const footer = within(screen.getByRole("contentinfo"));
  expect(hrefOf(footer.getByText("API"))).toBe("/coins/dozen/api");
  expect(router.state.location.pathname).toBe("/blocks");
  expect(asked.map(({ path }) => path)).toContain(`${API}/blocks`);
  expect(asked.filter(({ path }) => !path.startsWith("/api/v1/coins"))).toEqual([]);
  expect(document.body.textContent).not.toContain("Late blocks");
});

test("the switch leads to another node while the page's own node is down", async () => {
  learnBases(["https://b.example"]);
  leaveBase("");
  await openSite("/rules#secret", [DOZEN], { "HEAD /rules": 502 });
  const links = await switchLinks("XELIS");
  await waitFor(() => expect(links.map(hrefOf)).toContain("https://b.example/coins/dozen/rules"));
});

test("an address does not follow the switch, and no path leaves the site", () => {
  history.replaceState(null, "", `/miner/${OWNED}/rig1`);
  expect(samePageIn("dozen")).toBe("/coins/dozen/");
  history.replaceState(null, "", "/coins/dozen//other.example");
  expect(samePageIn("xelis")).toBe("/");
});

test("an unknown coin lists the pool's coins", async () => {
  await openSite("/coins/nothing/blocks", [DOZEN]);
  const main = within(await screen.findByRole("main"));
  await main.findByText("Page not found");
  expect((await main.findAllByRole("link")).map(hrefOf)).toEqual(["/", "/coins/dozen/"]);
});

test("a coin is not shown with another's units when the list cannot be read", async () => {
  await expect(openSite("/coins/dozen/", [], { "/api/v1/coins": 500 })).rejects.toThrow();
});

test("amounts are exact at 12 decimals", async () => {
  selectCoin(DOZEN, await loadAdapter(DOZEN.name));
  expect(formatAmount("18446744073709551615", { locale: "en" })).toBe("18,446,744.073709551615");
  expect(formatAmount("1", { locale: "en" })).toBe("0.000000000001");
  expect(parseAmount("9007,199254740993 dzn ")).toBe(9_007_199_254_740_993n);
  expect(plainAmount(9_007_199_254_740_993n)).toBe("9007.199254740993");
  expect(parseAmount("0.0000000000001")).toBeNull();
  expect(parseAmount("1 XEL")).toBeNull();
});

test("the event stream and downloads are the coin's, and the list of coins is not", async () => {
  selectCoin(DOZEN, await loadAdapter(DOZEN.name));
  const opened: string[] = [];
  vi.stubGlobal(
    "EventSource",
    class extends EventTarget {
      constructor(url: string) {
        super();
        opened.push(url);
      }
      close() {}
    },
  );
  const stream = new EventStream(() => {});
  stream.subscribe("pool");
  await waitFor(() => expect(opened).toEqual([`${API}/events?compact=true&topics=pool`]));
  stream.stop();
  expect(forCoin("/api/v1/miners/a/payouts.csv")).toBe(`${API}/miners/a/payouts.csv`);
  expect(forCoin("/admin/v1/coins")).toBe("/admin/v1/coins");
});

test("a coin without a folder gets a generic command", async () => {
  const endpoints = [{ protocol: "stratum", host: "a", port: 1, encryption: "plain" }];
  await openSite("/coins/dozen/start?address=dzn1abc", [DOZEN], {
    [`${API}/connect`]: { links: {}, nodes: [{ id: 1, api_url: null, endpoints }] },
  });
  const panel = await screen.findByRole("region", { name: "Command" });
  expect(panel.textContent).toContain("-o stratum+tcp://a:1 -u dzn1abc.rig1 -p x");
  expect(screen.getByRole("main").textContent).not.toMatch(/XEL|HiveOS/);
  fireEvent.change(screen.getByDisplayValue("dzn1abc"), { target: { value: "dzn1def" } });
  expect(screen.getByLabelText("Your Dozen address")).toHaveProperty("value", "dzn1def");
});

const ACCOUNT = {
  [`${API}/account/service`]: { state: "on", is_logged_in: true },
  [`${API}/account`]: ({ path }: { path: string }) =>
    path === `${API}/account` ? { name: "ann", addresses: [], coins: ["xelis", "dozen"] } : 404,
};

test("the account names the other coins in which it has addresses", async () => {
  await openSite("/coins/dozen/account", [DOZEN], ACCOUNT);
  const note = within(await screen.findByText(/also has addresses in/));
  expect(note.getAllByRole("link").map(hrefOf)).toEqual(["/account"]);
  await note.findByText("XELIS");
});

test("the panel selects its coin after the login, before it reads anything else", async () => {
  const admin = "/admin/v1/coins/dozen";
  const payout = (id: number, awaits_approval: boolean) => ({
    id,
    awaits_approval,
    status: "reserved",
    payees: 2,
    transfer_atomic: "1000000000001",
    debit_atomic: "1000000000001",
    transfers: [],
    variants: [],
    approvals: [],
    approvals_needed: awaits_approval ? 1 : 0,
  });
  const may_post = ["approve", "release"].map((verb) => `/admin/v1/payouts/${verb}`);
  const { asked } = await openSite("/coins/dozen/panel/payouts", [], {
    "/api/v1/account/service": { is_panel: true, is_logged_in: true },
    "/admin/v1/coins": only("/admin/v1/coins", [DOZEN]),
    [`${admin}/operator`]: {
      name: "teller",
      role: "cashier",
      may_post,
      blocked_by_second_factor: [],
      now_ms: Date.now(),
    },
    [`${admin}/status`]: {
      open_payouts: [payout(7, false), payout(8, true)],
      payouts_paused_reason: null,
      pauses: [],
    },
    [`POST ${admin}/payouts/approve`]: problem(409, "refused", "payout 8 is not open"),
  });
  const first = await screen.findByRole("region", { name: "Payout 7" });
  expect(first.textContent).toContain("1.000000000001 DZN to 2 recipients");
  expect(within(first).queryByText("Approve")).toBeNull();
  expect((await switchLinks("Dozen")).map(hrefOf)).toContain("/panel/payouts");

  fireEvent.click(within(screen.getByRole("region", { name: "Payout 8" })).getByText("Approve"));
  const dialog = within(screen.getByLabelText("Approve payout 8"));
  fireEvent.change(dialog.getByLabelText(/^Reason/), { target: { value: "checked" } });
  fireEvent.click(dialog.getByText("Approve"));
  await dialog.findByText(/payout 8 is not open/i);
  expect(asked.filter(({ method }) => method === "POST")).toMatchObject([
    { body: { payout_id: 8 } },
  ]);
  expect(asked.filter(({ path }) => /^\/admin\/v1\/(?!coins)/.test(path))).toEqual([]);
});

test("the panel of an unknown coin shows no other coin's data", async () => {
  const { asked } = await openSite("/coins/nothing/panel", [], {
    "/api/v1/account/service": { is_panel: true, is_logged_in: true },
    "/admin/v1/coins": only("/admin/v1/coins", [DOZEN]),
  });
  expect(hrefOf(await screen.findByRole("link", { name: /Dozen/ }))).toBe("/coins/dozen/panel");
  expect(coin.name).toBe("xelis");
  expect(asked.map(({ path }) => path)).not.toContain("/admin/v1/operator");
});
