// Pages whose script cannot be loaded because the node that served the site is down.

import { fireEvent, screen } from "@testing-library/react";
import { afterEach, expect, test, vi } from "vitest";
import { changeConnection } from "@/api/connection";
import { learnBases } from "@/api/nodes";
import { preloadable, preloadScripts } from "@/lib/preload";
import { renderPage, serve } from "@/testing/render";
import { Crashed } from "./crashed";
import { lazyPage } from "./lazy-page";
import { OutdatedBar } from "./outdated-bar";

const MISSING = new TypeError("Failed to fetch dynamically imported module: /assets/page.js");
const DOWN = { "/": () => Promise.reject(new TypeError("Failed to fetch")) };

afterEach(() => {
  changeConnection({ isOutdated: false });
});

test.each([
  ["is down", DOWN, false],
  ["is down behind a proxy", { "/": 502 }, false],
  ["has a new version", { "/": {} }, true],
])(
  "a missing script reloads only a running node: the node %s",
  async (_, responses, isReloaded) => {
    serve(responses);
    const Page = lazyPage(() => Promise.reject(MISSING));
    await Page.preload?.();
    expect(() => (Page as (props: object) => unknown)({})).toThrow();
    // The router records each reload, so that it does not repeat it.
    expect(sessionStorage.length > 0).toBe(isReloaded);
  },
);

test("a page that fails while its node is down links to the other nodes", async () => {
  serve(DOWN);
  learnBases([location.origin, "http://b.example:8000"]);
  renderPage(<Crashed error={MISSING} />, "/blocks?state=settled");
  const link = await screen.findByRole("link", { name: "b.example:8000" });
  expect(link.getAttribute("href")).toBe("http://b.example:8000/blocks?state=settled");
  expect(screen.getAllByRole("link")).toHaveLength(1);
});

test("a new version is not loaded from a node that is down", async () => {
  serve(DOWN);
  learnBases(["http://b.example"]);
  changeConnection({ isOutdated: true });
  renderPage(<OutdatedBar />);
  fireEvent.click(await screen.findByRole("button"));
  await screen.findByRole("link", { name: "b.example" });
});

test("preloading continues after a failure and includes the scripts that a page registers", async () => {
  const tab = vi.fn(async () => {});
  const scripts: (() => Promise<unknown>)[] = [];
  preloadable(async () => void preloadable(tab, scripts), scripts);
  preloadable(() => Promise.reject(MISSING), scripts);
  await preloadScripts(async () => {}, scripts);
  expect(tab).toHaveBeenCalledOnce();
});
