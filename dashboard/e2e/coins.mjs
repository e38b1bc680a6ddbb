// The coin switch, on a running pool with two coins. It is not part of run.mjs, whose pool has one.
// Start `raftpool demo --coins xelis,monero`, then run `node e2e/coins.mjs http://127.0.0.1:PORT`.
// The Monero system test adds `--quick`: one page, with no screenshots and no layout checks.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { launch, measures, settled } from "./browser.mjs";
import { inspectPage, violations } from "./inspect.mjs";
import { PAGES, SHIFT_MAX } from "./pages.mjs";
import { button, visit } from "./user.mjs";

if (!URL.canParse(process.argv[2])) {
  console.error("usage: node e2e/coins.mjs URL_OF_THE_POOL [--quick]");
  process.exit(2);
}
const isQuick = process.argv[3] === "--quick";
const inspect = isQuick ? settled : inspectPage;
const { origin } = new URL(process.argv[2]);
const { coins } = await (await fetch(`${origin}/api/v1/coins`)).json();
assert.ok(coins.length > 1, "the pool has only one coin");
const [first, second] = coins;
const fixture = { browser: null };

before(async () => {
  fixture.browser = await launch();
});
after(() => fixture.browser?.close());

const PATHS = { home: PAGES.home, start: "/start", blocks: PAGES.blocks, payouts: PAGES.payouts };
for (const [name, path] of Object.entries(isQuick ? { payouts: PATHS.payouts } : PATHS)) {
  test(`${name} switches to ${second.name} and back`, () =>
    visit(fixture, async function switchCoins(page) {
      await page.goto(origin + path);
      await arrive(page, first, second);
      await inspect(page, `coins_${name}_${first.name}`);
      await choose(page, first, second, `/coins/${second.name}${path}`);
      await inspect(page, `coins_${name}_${second.name}`);
      if (isQuick) assert.deepEqual(await violations(page), []);
      await choose(page, second, first, path);
    }));
}

test("an unknown coin lists the pool's coins", () =>
  visit(fixture, async function unknownCoin(page) {
    await page.goto(`${origin}/coins/nothing/blocks`);
    await linkTo(page.getByRole("main"), second).waitFor();
    await inspect(page, "coins_unknown");
  }));

const switchOf = (page, coin) => button(page, `Coin: ${coin.display_name}`);
const linkTo = (within, coin) => within.getByRole("link", { name: coin.display_name });

async function choose(page, from, to, path) {
  await switchOf(page, from).click();
  await linkTo(page.getByRole("dialog", { name: "Coin" }), to).click();
  await page.waitForURL(origin + path);
  await arrive(page, to, from);
}

/** Asserts that the page of `coin` loads without layout shifts and shows no amount of `other`. */
async function arrive(page, coin, other) {
  await switchOf(page, coin).waitFor();
  await settled(page);
  const { shift, moved } = await measures(page);
  assert.ok(isQuick || shift <= SHIFT_MAX, `things moved by ${shift}:\n${moved.join("\n")}`);
  assert.doesNotMatch(
    await page.getByRole("main").innerText(),
    new RegExp(`\\b${other.symbol}\\b`),
  );
}
