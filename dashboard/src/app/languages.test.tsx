import { fireEvent, render, screen } from "@testing-library/react";
import { afterEach, expect, test, vi } from "vitest";
import { remember } from "@/lib/storage";
import { boot } from "./boot";
import { LanguageChoice } from "./language-choice";

const BUILDS = { en: ["/en.js"], "zh-CN": ["/zh.js", "/zh-part.js"], ru: ["/ru.js"] };
const OUTDATED = { en: "Too old", "zh-CN": "过旧", ru: "Устарел" };
const CURRENT_CSS = { registerProperty: () => {}, supports: () => true };

const attributes = (selector: string, name: string) =>
  [...document.head.querySelectorAll(selector)].map((element) => element.getAttribute(name));
const scripts = () => attributes("script", "src");

/** Runs the function from its text, as index.html does. */
function visit(languages: string[], path = "/", css: object = CURRENT_CSS) {
  vi.stubGlobal("CSS", css);
  vi.spyOn(navigator, "languages", "get").mockReturnValue(languages);
  history.replaceState(null, "", path);
  new Function(`(${boot})(${JSON.stringify(BUILDS)}, ${JSON.stringify(OUTDATED)})`)();
  document.dispatchEvent(new Event("DOMContentLoaded"));
}

afterEach(() => {
  document.head.replaceChildren();
  document.querySelector("body > [role=alert]")?.remove();
  history.replaceState(null, "", "/");
});

test.each([
  [["zh-CN"], "/zh.js"],
  [["zh-Hans-SG"], "/zh.js"],
  [["uk", "RU-ua", "en"], "/ru.js"],
  [["en-GB", "ru"], "/en.js"],
  [["de", "rup"], "/en.js"],
  [[], "/en.js"],
])("a browser that asks for %j gets %s", (languages, script) => {
  visit(languages);
  expect(scripts()).toEqual([script]);
});

test.each<[string, object]>([
  ["Safari 16.3 or Firefox 127", { supports: () => true }],
  ["Chrome 110", { ...CURRENT_CSS, supports: () => false }],
])("%s is told that it is too old, in the visitor's language", (_, css) => {
  visit(["ru"], "/", css);
  expect(screen.getByRole("alert").textContent).toBe(OUTDATED.ru);
  expect(scripts()).toEqual(["/ru.js"]);
});

test("a supported browser gets no warning", () => {
  visit(["en"]);
  expect(screen.queryByRole("alert")).toBeNull();
});

test("a saved choice comes before the browser's, and only its scripts are fetched", () => {
  remember("language", "zh-CN");
  visit(["ru"]);
  expect(scripts()).toEqual(["/zh.js"]);
  expect(attributes("link", "href")).toEqual(BUILDS["zh-CN"]);
});

test.each(["{", '"constructor"', "7"])("a saved value of %s is ignored", (value) => {
  localStorage.setItem("raftpool.language", value);
  visit(["ru"]);
  expect(scripts()).toEqual(["/ru.js"]);
});

test.each(["/panel/payouts", "/coins/dozen/panel"])("%s is in English", (path) => {
  remember("language", "ru");
  visit(["ru"], path);
  expect(scripts()).toEqual(["/en.js"]);
});

test("English takes the place of a translation that cannot be loaded, once", () => {
  visit(["ru"]);
  document.head.lastChild?.dispatchEvent(new Event("error"));
  document.head.lastChild?.dispatchEvent(new Event("error"));
  expect(scripts()).toEqual(["/ru.js", "/en.js"]);
});

test("a choice made while the node is down keeps the page, and applies at the next visit", async () => {
  vi.stubGlobal("fetch", () => Promise.reject(new TypeError("Failed to fetch")));
  render(<LanguageChoice />);
  fireEvent.change(screen.getByLabelText("Language"), { target: { value: "ru" } });
  expect((await screen.findByRole("alert")).textContent).toMatch(/not responding/);
  visit(["en"]);
  expect(scripts()).toEqual(["/ru.js"]);
});
