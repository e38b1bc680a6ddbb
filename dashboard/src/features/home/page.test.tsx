import { screen, waitFor, within } from "@testing-library/react";
import { expect, test } from "vitest";
import type { Nodes, Pool, PoolSettings } from "@/api/types";
import { home } from "@/lib/messages";
import { DOZEN, openSite } from "@/testing/coins";
import { recorded } from "@/testing/recorded";
import type { MockResponses } from "@/testing/render";

const POOL = recorded("/api/v1/pool");
const PRICE = { currency: "USD", price_nano: "50000000", expires_at_ms: 9e15, set_at_ms: 0 };
const PPLNS = { name: "pplns", fee_bps: 100, is_default: true } as const;

function open(
  change: Partial<Pool>,
  settings: Partial<PoolSettings> = {},
  more: MockResponses = {},
) {
  const pool = {
    ...POOL,
    ...change,
    settings: { ...POOL.settings, schemes: [PPLNS], ...settings },
  };
  return openSite("/", [DOZEN], {
    "/api/v1/pool": pool,
    "/api/v1/pool/series": 404,
    "/api/v1/pool/block-counts": 404,
    "/api/v1/blocks": recorded("/api/v1/blocks"),
    ...more,
  });
}

const figure = (label: string) => screen.getByText(label).closest("div")?.textContent;

test("the terms cover every scheme's fee, and name PayPal only if the pool has a gateway", async () => {
  const schemes = [PPLNS, { name: "solo", fee_bps: 250, is_default: false } as const];
  await open({}, { schemes, payout_threshold_atomic: "50000000", has_gateways: false });
  await screen.findByText("1% to 2.5% fee · PPLNS, Solo · Payouts from 0.50 XEL · No registration");
});

test("the figures include PayPal payments and the earnings after the fee", async () => {
  const accounts = { ...POOL.accounts, paid_atomic: "10000000000", sold_atomic: "2500000000" };
  const network = {
    hashrate: "2000000",
    difficulty: "8640000",
    next_reward_atomic: "1000000000",
    average_fees_atomic: "0",
  };
  await open({ accounts, price: PRICE, hashrate: 500_000 }, {}, { "/api/v1/network": network });
  await screen.findByText("per kH/s");
  expect(figure(home.stats.earnings)).toContain("99.00XEL");
  expect(figure(home.stats.hashrate)).toContain("25% of the network");
  expect(figure(home.stats.paid)).toContain("125.00XEL≈ $6.25");
});

test("the network's figures are shown beside a price", async () => {
  const template = {
    height: 3_400_001,
    network_difficulty: "8640000",
  };
  const node = { ...POOL.node, template } as Pool["node"];
  await open(
    { price: PRICE, node },
    {},
    { "/api/v1/network": { ...recorded("/api/v1/network"), hashrate: "2000000" } },
  );
  await screen.findByText("2.00 MH/s");
  await screen.findByText("3,400,000");
  expect(figure(home.network.difficulty)).toContain("8.64\u00a0M");
  expect(figure("XEL price")).toContain("$0.05");
});

test("the address is that of a serving node, on a port with the default scheme", async () => {
  const port = (port: number, default_scheme: string | null = null) => {
    return { protocol: "stratum", host: "pool.example", port, encryption: "both", default_scheme };
  };
  const nodes = [
    { id: 1, api_url: null, rank: 1, endpoints: [port(1)] },
    { id: 2, api_url: null, rank: 0, endpoints: [port(2, "solo"), port(3)] },
  ];
  await open({}, {}, { "/api/v1/connect": { nodes, links: {} } });
  const address = within(await screen.findByRole("region", { name: home.connect.title }));
  expect((await address.findByRole("code")).textContent).toBe("pool.example:3");
  expect(address.queryByText(/TLS/)).toBeNull();
});

test("the address is the pool's own, if it has one", async () => {
  const at = (host: string) => [{ protocol: "stratum", host, port: 1, encryption: "plain" }];
  const nodes = [{ id: 1, api_url: null, rank: 0, endpoints: at("node-1.example") }];
  const pool = { endpoints: at("mine.example") };
  await open({}, {}, { "/api/v1/connect": { pool, nodes, links: {} } });
  const address = within(await screen.findByRole("region", { name: home.connect.title }));
  expect((await address.findByRole("code")).textContent).toBe("mine.example:1");
});

test("another coin's card has that coin's figures", async () => {
  const settings = { schemes: [{ ...PPLNS, fee_bps: 50 }] };
  await open({}, {}, { "/api/v1/coins/dozen/pool": { hashrate: 12, price: PRICE, settings } });
  const card = await screen.findByRole("link", { name: /^Dozen.*12\sH\/s · 0\.5% fee · \$0\.05$/ });
  expect(card.getAttribute("href")).toBe("/coins/dozen/");
});

test("a block's bar grows with its confirmations, and links to its page", async () => {
  const block = { ...recorded("/api/v1/blocks/{hash}"), status: "maturing", height: 100 };
  const node = { ...POOL.node, stability_heights: 24, template: { height: 107 } } as Pool["node"];
  await open({ node }, {}, { "/api/v1/blocks": { items: [block] } });
  const tile = await screen.findByRole("link", { name: /^100.*Confirming/ });
  await waitFor(() => expect(tile.querySelector("span")?.style.width).toBe("25%"));
  expect(tile.getAttribute("href")).toBe(`/blocks/${block.hash}`);
});

test("the terms name only the providers that the pool offers", async () => {
  await open({}, { has_gateways: true, providers: ["paypal"] });
  await screen.findByText(/Optional payouts by PayPal$/);
});

test.each([
  [{ is_mining_stopped: true }, /^The pool is offline/, "0"],
  [{ is_cut_off: true }, /^This server cannot reach/, "–"],
])("no miners are online beneath the notice of %j", async (verdict, notice, count) => {
  const nodes = { ...recorded("/api/v1/nodes"), ...verdict };
  await open({ active: { ...POOL.active, miners: 2 } }, {}, { "/api/v1/nodes": nodes });
  await screen.findByText(notice);
  await waitFor(() => expect(figure(home.stats.miners)?.trim()).toBe(home.stats.miners + count));
});

const VOTER = { is_voter: true, reachable: true };
const OFFLINE_VOTER = { is_voter: true, reachable: false };
const LEARNER = { is_voter: false, reachable: true };

/** The guarantee that has a link with this name, once all of its data has loaded. */
async function guarantee(name: string) {
  const list = await screen.findByRole("list", { name: home.guarantees.label });
  await waitFor(() => expect(list.querySelector(".skeleton")).toBeNull());
  const link = within(list).getByRole("link", { name });
  return { text: link.closest("li")?.textContent, href: link.getAttribute("href") };
}

function openCluster(members: object[], verdict: Partial<Nodes> = {}) {
  const nodes = recorded("/api/v1/nodes");
  const items = members.map((member, index) => ({ ...nodes.items[0], ...member, id: index + 1 }));
  const totals = { ...POOL.totals, shares: 1_200 };
  return open({ totals }, {}, { "/api/v1/nodes": { ...nodes, ...verdict, items } });
}

test.each([
  [2, "2 of 2", [VOTER, VOTER]],
  [2, "3 of 3", [VOTER, VOTER, VOTER, LEARNER]],
  [3, "3 of 5", [VOTER, VOTER, VOTER, OFFLINE_VOTER, OFFLINE_VOTER]],
])("a share has %i copies with %s voters online", async (copies, online, members) => {
  await openCluster(members);
  const { text } = await guarantee(`Main servers online: ${online}`);
  expect(text).toContain(`after ${copies} servers`);
});

test.each([
  ["a single node", [VOTER]],
  ["one voter with learners", [VOTER, LEARNER, LEARNER]],
  ["a pool whose nodes are unknown", []],
])("%s claims no redundancy", async (_, members) => {
  await openCluster(members);
  expect((await guarantee("Shares stored: 1,200")).text).not.toContain("servers");
});

test.each([{ is_mining_stopped: true }, { is_cut_off: true }])(
  "no servers are counted as online with %j",
  async (verdict) => {
    await openCluster([VOTER, VOTER, VOTER], verdict);
    expect((await guarantee("Shares stored: 1,200")).text).not.toContain("online");
  },
);

test("the guarantees link to the blocks and payouts that they count", async () => {
  await open({ totals: { ...POOL.totals, blocks: 9, blocks_settled: 7, payouts: 3 } });
  expect((await guarantee("Blocks credited: 7")).href).toBe("/blocks?state=settled");
  expect((await guarantee("Payouts confirmed: 3")).href).toBe("/payouts");
});

test("a new pool's guarantees link to explanations", async () => {
  await open({ totals: { ...POOL.totals, blocks_settled: 0, payouts: 0 } });
  expect((await guarantee("How to check a reward")).href).toBe("/rules#proof");
  expect((await guarantee("Payout schedule")).href).toBe("/payouts");
});

test("a pool that pays per share promises no check of a block", async () => {
  await open({ totals: { ...POOL.totals, shares: 5 } }, { schemes: [{ ...PPLNS, name: "pps" }] });
  expect((await guarantee("Shares credited: 5")).text).not.toContain("block");
});
