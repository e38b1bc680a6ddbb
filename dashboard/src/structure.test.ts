// The dashboard's layering: features use widgets, ui, api and lib but never each other, and lower layers
// never use higher ones.

import { expect, test } from "vitest";

const sources = import.meta.glob<string>("./**/*.{ts,tsx}", {
  query: "?raw",
  import: "default",
  eager: true,
});

/** The layers that each layer may use. TYPES_ALLOWED adds type-only exceptions. */
const ALLOWED: Record<string, string[]> = {
  lib: [],
  coins: ["ui", "lib"],
  api: ["lib"],
  ui: ["lib"],
  widgets: ["ui", "api", "lib"],
  features: ["widgets", "ui", "api", "lib"],
  routes: ["app", "features", "lib"],
  app: ["routes", "ui", "api", "lib"],
};
const TYPES_ALLOWED: Record<string, string[]> = { ui: ["api"] };

type Import = { from: string; to: string; isType: boolean; isLazy: boolean };

function importsOf(file: string, text: string): Import[] {
  const found = text.matchAll(
    /(import|export)\s+(type\s)?[^;]*?from\s+"([^"]+)"|import\("([^"]+)"\)/g,
  );
  return [...found].map(([, , type, first, second]) => ({
    from: file,
    to: resolved(file, first ?? second ?? ""),
    isType: type !== undefined,
    isLazy: second !== undefined,
  }));
}

/** The path below src, or an empty string for a package. */
function resolved(file: string, target: string): string {
  if (target.startsWith("@/")) return target.slice(2);
  if (!target.startsWith(".")) return "";
  const base = new URL(file.slice(2), "file:///src/");
  return new URL(target, base).pathname.replace(/^\/src\//, "");
}

const segmentsOf = (path: string) => path.replace(/^\.\//, "").split("/");

function violations(files: Record<string, string>): string[] {
  const code = Object.entries(files).filter(
    ([file]) => !/\.test\.|\/testing\/|main\.tsx/.test(file),
  );
  return code
    .flatMap(([file, text]) => importsOf(file, text))
    .filter(({ from, to, isType }) => {
      const [part = "", feature] = segmentsOf(from);
      const [target = "", other] = segmentsOf(to);
      if (to === "" || to.startsWith("/") || !(part in ALLOWED)) return false;
      if (from === "./lib/coin.ts" && /^coins(\/types|\/current)?$/.test(to)) return false;
      if (from.startsWith("./lib/messages/") && to === "coins/current") return false;
      if (target === "coins" && part === "coins") {
        return segmentsOf(from).length > 2 && other !== feature && other !== "types";
      }
      if (target === part) return part === "features" && feature !== other;
      if (ALLOWED[part]?.includes(target)) return false;
      return !(isType && TYPES_ALLOWED[part]?.includes(target));
    })
    .map(({ from, to }) => `${from} imports ${to}`);
}

test("imports respect the layering", () => {
  expect(Object.keys(sources).length).toBeGreaterThan(50);
  expect(violations(sources)).toEqual([]);
});

test("an import of another feature or a higher layer is detected", () => {
  expect(
    violations({ "./features/home/a.ts": 'import { x } from "@/features/miner/b";' }),
  ).toHaveLength(1);
  expect(violations({ "./features/home/a.ts": 'import { x } from "../miner/b";' })).toHaveLength(1);
  expect(violations({ "./ui/a.ts": 'import { x } from "@/coins/xelis/b";' })).toHaveLength(1);
  expect(violations({ "./coins/b/a.ts": 'import { x } from "../xelis/b";' })).toHaveLength(1);
  expect(violations({ "./lib/a.ts": 'import { x } from "@/api/b";' })).toHaveLength(1);
  expect(violations({ "./ui/a.ts": 'import { x } from "@/api/b";' })).toHaveLength(1);
  expect(violations({ "./ui/a.ts": 'import type { X } from "@/api/b";' })).toHaveLength(0);
});

/** A file and its transitive static dependencies. */
function loadedWith(file: string, loaded = new Set<string>()): Set<string> {
  const text = sources[file];
  if (text === undefined || loaded.has(file)) return loaded;
  loaded.add(file);
  for (const { to, isType, isLazy } of importsOf(file, text)) {
    if (isType || isLazy) continue;
    for (const ending of [".ts", ".tsx", "/index.ts"]) loadedWith(`./${to}${ending}`, loaded);
  }
  return loaded;
}

test("accounts and the panel are loaded only where they are opened", () => {
  const ofPanel = /^\.\/(features|api|lib\/messages)\/panel/;
  const ofAccounts =
    /^\.\/(features|api|ui|lib\/messages)\/(account|groups|notifications|login|private)/;
  const pages = Object.keys(sources).filter((file) => /(main|page|frame|tab)\.tsx$/.test(file));
  const loading = (part: RegExp) =>
    pages.filter((page) => [...loadedWith(page)].some((file) => part.test(file)));
  expect(loadedWith("./main.tsx")).toContain("./routes/account.ts");
  expect(loading(ofAccounts)).toContain("./features/panel/page.tsx");
  expect(loading(ofPanel).filter((page) => !ofPanel.test(page))).toEqual([]);
  expect(
    loading(ofAccounts).filter((page) => !ofAccounts.test(page) && !ofPanel.test(page)),
  ).toEqual([]);
});

test("every query beside an authenticated request is private", () => {
  const isAuthenticated = /privateClient|panelRequest|fetchPrivately|@\/api\/(account|panel)/;
  const count = (text: string, pattern: RegExp) => text.match(pattern)?.length ?? 0;
  const files = Object.entries(sources)
    .filter(([file, text]) => !/\.test\./.test(file) && isAuthenticated.test(text))
    .map(([file, text]) => ({
      file,
      queries: count(text, /\bqueryFn\b|\bhistoryQuery\(/g),
      marked: count(text, /\bmeta: PRIVATE\b/g),
    }));
  expect(files.find(({ file }) => file === "./api/panel.ts")?.queries).toBeGreaterThan(0);
  expect(files.filter(({ queries, marked }) => queries !== marked)).toEqual([]);
});

test("only a coin's own folder names the coin", () => {
  const NAMES = { xelis: /xelis|xswd|\bxe[lt]\b|XEL|Xel|_xel\b/, monero: /monero|xmr/i };
  // Two files name the default coin, and the API's types are generated.
  const isExempt = (file: string) =>
    /\.test\.|\/testing\/|\.d\.ts$|^\.\/coins\/(index|current)/.test(file);
  const naming = Object.entries(NAMES).flatMap(([coin, name]) =>
    Object.entries(sources)
      .filter(([file]) => !isExempt(file) && !file.startsWith(`./coins/${coin}/`))
      .filter(([, text]) => name.test(text))
      .map(([file]) => `${file} names ${coin}`),
  );
  expect(naming).toEqual([]);
});

test("the entry script has no coin's miners or signing steps", () => {
  const loaded = [...loadedWith("./main.tsx")];
  expect(loaded).toContain("./coins/xelis/index.ts");
  expect(loaded.filter((file) => /^\.\/coins\/.*(miners|signing|setup)/.test(file))).toEqual([]);
});

test("messages import no code that would keep them all in the entry script", () => {
  const loaded = [...loadedWith("./lib/messages/all.ts")];
  expect(loaded.filter((file) => !file.startsWith("./lib/messages/")).sort()).toEqual([
    "./coins/current.ts",
    "./lib/translation.ts",
  ]);
});

test("machine-readable text is never translated", () => {
  const texts = Object.entries(sources).filter(([file]) => !/\.test\./.test(file));
  const open = texts.flatMap(([file, text]) =>
    [...text.matchAll(/font-mono/g)].flatMap(({ index }) => {
      const tag = text.slice(text.lastIndexOf("<", index), index);
      // Browsers do not translate the values of inputs.
      return /^<TextField|translate="no"/.test(tag) || tag.includes('translate="no"') ? [] : [file];
    }),
  );
  expect(open).toEqual([]);
});
