// On a phone: an account's overview and workers, and a flight sheet on the start page.
import assert from "node:assert/strict";
import { test } from "node:test";
import { inspectPage, isUncovered } from "./inspect.mjs";
import { json, until } from "./pool.mjs";
import { button, link, register, visit } from "./user.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const ROW_HEIGHT_MAX = 90;
const FIRST_SCREEN_WORKERS_MIN = 3;
const TABS_HEIGHT_MAX = 60;

export function overviewTests(fixture) {
  const scenario = (name, steps) => test(name, () => visit(fixture, steps, { view: "phone" }));
  scenario("an account shows its totals, and its workers in compact, sortable rows", overview);
  scenario("the start page gives a HiveOS flight sheet", flightSheet);
}

const region = (page, name) => page.getByRole("region", { name, exact: true });

async function overview(page, fixture) {
  const workers = () => json(`${fixture.pool.api(1)}/api/v1/miners/${ALICE}/workers`);
  await until("both workers", async () => (await workers())?.items.length >= 2);
  const denied = [];
  page.on("response", (response) => response.status() === 401 && denied.push(response.url()));
  await page.goto(`${fixture.balancer.url}/account`);
  await button(page, "Log in").waitFor();
  await register(page, fixture, "overview", ALICE);
  await region(page, "Earnings").getByText("Total").waitFor();
  await region(page, "Recent payouts").locator("[aria-busy]").waitFor({ state: "detached" });
  assert.deepEqual(await page.locator("main").getByRole("alert").allTextContents(), []);
  const tabs = await page.getByRole("navigation", { name: "Account sections" }).boundingBox();
  assert.ok(tabs.height <= TABS_HEIGHT_MAX, `the tabs take ${tabs.height} px`);

  await link(page, "Workers").click();
  const rows = region(page, "Workers").locator("tbody tr");
  await button(page, "Worker").click();
  const ascending = await rows.getByRole("link").allTextContents();
  await button(page, "Worker").click();
  await page.locator("th[aria-sort=descending]").waitFor();
  assert.deepEqual(await rows.getByRole("link").allTextContents(), ascending.toReversed());
  const { height } = await rows.first().boundingBox();
  assert.ok(height <= ROW_HEIGHT_MAX, `a worker takes ${height} px`);
  await inspectPage(page, "account_workers");
  await seeWorkersOfFarm(page);
  assert.deepEqual(denied, []);
}

/** Neither many groups nor long labels push the workers off the first screen. */
async function seeWorkersOfFarm(page) {
  const ids = [1, 2, 3, 4, 5, 6];
  const replaceItems = (path, itemOf) =>
    page.route(
      ({ pathname }) => pathname === `/api/v1/account/${path}`,
      async (route) => {
        const body = await (await route.fetch()).json();
        await route.fulfill({ json: { ...body, items: ids.map((id) => itemOf(id, body)) } });
      },
    );
  await replaceItems("groups", (id, { ungrouped }) => ({
    id,
    name: `Warehouse ${id}`,
    prefixes: [],
    figures: ungrouped,
  }));
  await replaceItems("workers", (id, { items }) => ({
    ...items[0],
    name: `rig-${id}`,
    group: id,
    label: "Top shelf, next to the window, behind the spare power supplies",
  }));
  await page.reload();
  await link(page, "rig-1").waitFor();
  const rows = region(page, "Workers").locator("tbody tr");
  const isShown = await rows.nth(FIRST_SCREEN_WORKERS_MIN - 1).evaluate(isUncovered);
  assert.ok(isShown, `the first screen has fewer than ${FIRST_SCREEN_WORKERS_MIN} workers`);
  const row = await rows.first().boundingBox();
  const card = await region(page, "Workers").boundingBox();
  assert.ok(row.width <= card.width, `a long label widens its row to ${row.width} px`);
  await page.unrouteAll({ behavior: "ignoreErrors" });
}

async function flightSheet(page, fixture) {
  await page.goto(`${fixture.balancer.url}/start?address=${ALICE}`);
  await page.getByText("HiveOS", { exact: true }).click();
  await region(page, "Flight sheet")
    .locator("code", { hasText: "--wallet %WAL%.%WORKER_NAME%" })
    .waitFor();
  await inspectPage(page, "start_hiveos");
}
