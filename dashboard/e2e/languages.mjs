// The site in Chinese and Russian: chosen by the browser or the visitor, and English if it fails.
import assert from "node:assert/strict";
import { test } from "node:test";
import { measures, settled } from "./browser.mjs";
import { inspectPage } from "./inspect.mjs";
import { PAGES, SHIFT_MAX } from "./pages.mjs";
import { button, field, visit } from "./user.mjs";

export function languageTests(fixture) {
  test("a Chinese browser gets Chinese, until its visitor chooses English", () =>
    visit(fixture, inChinese, { locale: "zh-CN" }));
  test("a phone switches to Russian in the menu, and keeps it", () =>
    visit(fixture, inRussian, { view: "phone" }));
  test("English is shown if a translation cannot be loaded", () =>
    visit(fixture, withoutTranslation, { locale: "ru-RU" }));
}

const speaks = (page, tag) => page.locator(`html[lang="${tag}"] main h1`).waitFor();
const heading = (page, name) => page.getByRole("heading", { level: 1, name, exact: true });

async function open(page, fixture, path) {
  await page.goto(fixture.balancer.url + path);
  await settled(page);
  const { shift, moved } = await measures(page);
  assert.ok(shift <= SHIFT_MAX, `things on ${path} moved by ${shift}:\n${moved.join("\n")}`);
}

async function inChinese(page, fixture) {
  await open(page, fixture, PAGES.blocks);
  await speaks(page, "zh-CN");
  await heading(page, "区块").waitFor();
  assert.match(await page.locator("main tbody time").first().innerText(), /^\d{4}年\d+月\d+日 /);
  const footer = page.getByRole("contentinfo");
  await footer.getByText("本译文由语言模型生成").waitFor();
  await inspectPage(page, "zh-blocks");

  await button(page, "语言与主题").click();
  await field(page, "语言").selectOption("en");
  await heading(page, "Blocks").waitFor();
  await settled(page);
  assert.match(await page.locator("main tbody time").first().innerText(), /[A-Z][a-z]{2}.* \d{4}/);
}

async function inRussian(page, fixture) {
  await page.goto(`${fixture.balancer.url}/account`);
  await button(page, "Language and theme").click();
  await field(page, "Language").selectOption("ru");
  await speaks(page, "ru");
  await heading(page, "Вход").waitFor();

  await open(page, fixture, PAGES.miner);
  await page.getByRole("tab", { name: "Воркеры", exact: true }).waitFor();
  assert.match(await page.locator("main").innerText(), /\d,\d{2,}\s*XEL/);
  await inspectPage(page, "ru-miner");
  await open(page, fixture, PAGES.home);
  await inspectPage(page, "ru-home");
}

async function withoutTranslation(page, fixture) {
  await page.goto(fixture.balancer.url + PAGES.rules);
  await speaks(page, "ru");
  const entry = await page.locator("script[type=module]").getAttribute("src");
  await page.route(fixture.balancer.url + entry, (route) => route.abort());
  await page.reload();
  await speaks(page, "en");
  await heading(page, "FAQ and rules").waitFor();
}
