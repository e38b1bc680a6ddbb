// Builds the site once per language into one directory, with an index.html that loads one of them.
// A translation replaces the English messages at build time (see vite.config.mjs), so a visitor
// downloads one language, and each page's text arrives with the page.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build, runnerImport, transformWithOxc } from "vite";
import { boot } from "../src/app/boot.js";
import browsers from "../src/lib/browsers.json" with { type: "json" };
import { dist, entryOf, LANGUAGES, manifestName, needed, readManifest } from "./output.mjs";

const VITE_SCRIPTS = /^ *<(?:script type="module"|link rel="modulepreload") .*\n/gm;
const page = join(dist, "index.html");

async function buildLanguage(language, options = {}) {
  const manifestFile = manifestName(language);
  await build({ mode: language, logLevel: "warn", build: { manifest: manifestFile, ...options } });
  const manifest = readManifest(language);
  const files = [...needed(manifest, entryOf(manifest))];
  return files.filter((file) => file.endsWith(".js")).map((file) => `/${file}`);
}

async function outdatedSentence(language) {
  const file = `../src/lib/messages/${language === "en" ? "" : `${language}/`}browser.ts`;
  const { module } = await runnerImport(fileURLToPath(new URL(file, import.meta.url)));
  const versions = Object.entries(browsers).map(([name, version]) => `${name} ${version}`);
  return module.browser.outdated(versions.join(", "));
}

const outdated = {};
const builds = { en: await buildLanguage("en") };
const html = readFileSync(page, "utf8");
for (const language of LANGUAGES) {
  builds[language] ??= await buildLanguage(language, { emptyOutDir: false });
  outdated[language] = await outdatedSentence(language);
}

// A browser that is too old for the site must still be able to parse this script.
const call = `(${boot})(${JSON.stringify(builds)}, ${JSON.stringify(outdated)});`;
const { code } = await transformWithOxc(call, "boot.js", { target: "es2015" });

// The script precedes the stylesheet, which would otherwise block it.
const [start, ...rest] = html.split(VITE_SCRIPTS);
if (rest.length === 0) throw new Error("index.html has no module script to replace");
const script = `    <script>${code}</script>\n`;
writeFileSync(page, [start, script, ...rest].join(""));
