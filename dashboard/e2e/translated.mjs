// Pages translated by the browser keep updating, and machine-readable text is not translated.
import assert from "node:assert/strict";
import { test } from "node:test";
import { openPage, screenshot, settled } from "./browser.mjs";
import { json, until } from "./pool.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
/** The number of updated and retranslated texts after which a page counts as live. */
const UPDATES_MIN = 20;

/**
 * Imitates Chromium's translator: replaces every translatable text node, including later ones, with
 * an element that has different words and the same digits.
 */
function translate() {
  const seen = { texts: 0 };
  Object.assign(window, { raftpoolTranslated: seen });
  const skipped = "font, script, style, textarea, [translate=no]";
  const replace = (text) => {
    if (!text.data.trim() || !text.parentElement || text.parentElement.closest(skipped)) return;
    const outer = document.createElement("font");
    const inner = document.createElement("font");
    outer.style.verticalAlign = "inherit";
    inner.textContent = text.data.replace(/[a-z]/g, "ж");
    outer.append(inner);
    text.parentElement.replaceChild(outer, text);
    seen.texts += 1;
  };
  const all = () => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    const texts = [];
    while (walker.nextNode()) texts.push(walker.currentNode);
    texts.forEach(replace);
  };
  all();
  new MutationObserver(all).observe(document.body, {
    childList: true,
    characterData: true,
    subtree: true,
  });
  document.documentElement.classList.add("translated-ltr");
}

export function translationTests(fixture) {
  test("translated pages keep updating and navigating", async () => {
    const { page, browserErrors, close } = await openPage(fixture.browser);
    const api = fixture.pool.api(1);
    const text = () => page.locator("main").innerText();
    const isCredited = async () =>
      (await json(`${api}/api/v1/blocks?limit=5`))?.items.every(
        ({ status }) => status !== "maturing",
      );
    const isAlive = async () => {
      const texts = () => page.evaluate(() => window.raftpoolTranslated.texts);
      const before = await texts();
      const isUpdated = async () => (await texts()) >= before + UPDATES_MIN;
      // A block leads to a settlement and a payout, so that every page gets updates. One block may
      // change too few texts.
      await until(`${UPDATES_MIN} new texts on ${page.url()}`, async () => {
        await fixture.pool.findBlock();
        await fixture.pool.untilStable(
          "the block to be credited",
          async () => (await isUpdated()) || (await isCredited()),
        );
        return isUpdated();
      });
      assert.deepEqual(browserErrors, []);
    };
    try {
      await page.goto(`${api}/`, { waitUntil: "load" });
      await settled(page);
      await page.evaluate(translate);
      await isAlive();
      for (const path of ["/blocks", "/payouts"]) {
        await page.locator(`header a[href="${path}"]`).first().click();
        await settled(page);
        await isAlive();
      }
      await page.locator('header a[href="/blocks"]').first().click();
      await settled(page);
      const hashes = async () => new Set((await text()).match(/[0-9a-f]{8}…[0-9a-f]{6}/g));
      const before = await hashes();
      const hasUpdates = async () => [...(await hashes())].some((hash) => !before.has(hash));
      await fixture.pool.withEasyBlocks(() => until("another block on the page", hasUpdates));
      await screenshot(page, "translated");
      await page.goto(`${api}/miner/${ALICE}`, { waitUntil: "load" });
      await settled(page);
      await page.evaluate(translate);
      await isAlive();
      assert.ok((await text()).includes(ALICE), "the address was translated");
    } finally {
      await close();
    }
  });
}
