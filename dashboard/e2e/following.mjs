// Every kind of page stays open while the pool changes, and must then read like a fresh load of it.
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";

import { openPage } from "./browser.mjs";
import { ADMIN, changes, seeded, shuffled } from "./following/changes.ts";
import { difference, load } from "./following/pages.ts";
import { enter } from "./panel.mjs";
import { json, until } from "./pool.mjs";
import { register, visit } from "./user.mjs";

const SEED = Number(process.env.RAFTPOOL_TEST_SEED ?? 157);
const DRAWN_CHANGES = 8;
const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
/** An address that never mines. */
const NEWCOMER = "xet:6eadzwf5xdacts6fs4y3csmnsmy4mcxewqt3xyygwfx0hm0tm32sqxdy9zk";

export function followingTests(fixture) {
  const open = { pages: [], coins: [] };
  before(async () => {
    await fixture.startPool(["--coins=xelis,monero"]);
    await openPages(fixture, open);
  });
  after(() => Promise.all(open.pages.map((page) => page.context().close())));

  test(`open pages follow every change, with RAFTPOOL_TEST_SEED=${SEED}`, async () => {
    const { pool } = fixture;
    const random = seeded(SEED);
    const document = JSON.parse(readFileSync(new URL("../panel.openapi.json", import.meta.url)));
    const drawn = changes(document, pool.admin, open.coins, random);
    const closure = (coin, is_closed) => async () => {
      const path = `${ADMIN}/coins/${coin}/closure`;
      await until(path, () => pool.admin(path, { is_closed, reason: "a fork" }));
      return `${is_closed ? "closing" : "reopening"} ${coin}`;
    };
    const tasks = [
      ...open.coins.map(({ name }) => [closure(name, true), closure(name, false)]),
      ...Array(DRAWN_CHANGES).fill([async () => (await drawn.next()).value]),
      [() => mine(pool), () => settle(pool)],
    ];
    await agree(open.pages, "opening");
    for (const step of shuffled(tasks, random).flat()) await agree(open.pages, await step());
  });

  test("open pages follow the death of a majority", async () => {
    await Promise.all([2, 3].map(fixture.pool.kill));
    const isPrivate = (page) => /\/(account|panel)\b/.test(page.url());
    // Without a majority, nobody can log in, so these pages can only give their age.
    for (const page of open.pages.filter(isPrivate)) {
      await page
        .getByText(/Data from \d/)
        .first()
        .waitFor({ state: "attached" });
      await page
        .getByText(/^(Leader|Follower)$/)
        .first()
        .waitFor({ state: "detached" });
    }
    await agree(
      open.pages.filter((page) => !isPrivate(page)),
      "killing two nodes",
    );
  });
}

async function agree(pages, step) {
  const started_ms = Date.now();
  for (const page of pages) {
    let found = null;
    await until(`${page.url()} to follow ${step}`, async () => {
      found = await difference(page);
      return found === null;
    }).finally(() => found && console.log(found));
  }
  console.log(`  ${step} (${Math.round((Date.now() - started_ms) / 1_000)} s)`);
}

const listOf = async (pool, path) => (await json(`${pool.api(1)}/api/v1${path}`))?.items ?? [];

/** The miners rest at all other times, because no two loads would show the same shares. */
async function mine(pool) {
  const count = async () => (await listOf(pool, "/coins/monero/blocks?limit=1"))[0]?.number;
  const first = await count();
  pool.setMining(true);
  await pool.findBlock();
  await until("a Monero block", async () => (await count()) !== first);
  pool.setMining(false);
  return "mining";
}

async function settle(pool) {
  const has = async (list, wanted) =>
    (await listOf(pool, list)).some(({ status }) => status === wanted);
  const isOpen = async () => (await has("/blocks", "maturing")) || has("/payouts", "signed");
  await pool.untilStable("stable blocks and payouts", async () => !(await isOpen()));
  return "settling";
}

async function openPages(fixture, open) {
  const { pool, balancer } = fixture;
  const miners = () => pool.admin(`${ADMIN}/coins/monero/miners`);
  const carol = await until("a Monero miner", async () => (await miners())?.items[0]?.address);
  await until("a share", async () => (await listOf(pool, `/miners/${ALICE}/workers`)).length > 1);
  await mine(pool);
  await settle(pool);
  open.coins = [
    { name: "xelis", address: ALICE },
    { name: "monero", address: carol },
  ];
  let [cookies, link] = [[], ""];
  await visit(fixture, (page) => register(page, fixture, "guest"));
  await visit(fixture, async function logIn(page) {
    await register(page, fixture, "farm", ALICE);
    await send(page, "PUT", `/api/v1/coins/monero/account/addresses/${carol}`);
    link = (await send(page, "POST", "/api/v1/account/links", { label: "partner" })).secret;
    await enter(page, fixture, 1);
    cookies = await page.context().cookies();
  });
  const [block] = await listOf(pool, "/blocks");
  const urls = [
    ...sitePaths(carol, block.hash, link).map((path) => balancer.url + path),
    ...panelPaths(carol).map((path) => pool.panel(1) + path),
  ];
  for (const url of urls) {
    // A context has only six connections to a host, and each stream takes one.
    const { page } = await openPage(fixture.browser);
    open.pages.push(page);
    await page.context().addCookies(cookies);
    // The start page shuffles its servers for each visit.
    await page.context().addInitScript(() => Object.assign(Math, { random: () => 0.5 }));
    await load(page, url);
  }
}

const send = (page, method, path, body) =>
  page.evaluate(
    async ([method, path, body]) => {
      const headers = { "content-type": "application/json" };
      const response = await fetch(path, { method, ...(body && { headers, body }) });
      if (!response.ok) throw new Error(`${method} ${path}: ${await response.text()}`);
      return body && response.json();
    },
    [method, path, body && JSON.stringify(body)],
  );

const sitePaths = (carol, hash, link) => [
  ...["/", `/start?address=${NEWCOMER}`, "/blocks", `/blocks/${hash}`, "/payouts", "/status"],
  ...["/calculator", "/rules", "/terms"],
  ...["", "?tab=earnings", "?tab=payouts", "/garage"].map((rest) => `/miner/${ALICE}${rest}`),
  ...["", "/workers", "/payouts", "/notifications", "/settings"].map((tab) => `/account${tab}`),
  `/account/shared#${link}`,
  ...["/", `/miner/${carol}`, "/status", "/account"].map((path) => `/coins/monero${path}`),
];

const panelPaths = (carol) => [
  ...["overview", "payouts", `miners?id=${ALICE}`, "accounts", "money", "settings", "audit"].map(
    (section) => `/panel/${section}`,
  ),
  ...["money", `miners?id=${carol}`].map((section) => `/coins/monero/panel/${section}`),
];
