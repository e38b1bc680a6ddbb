// Prints the download size of a first visit, and fails if it exceeds the budget, which keeps pages
// fast on phones. A first visit is the entry script and the largest page with all their imports;
// code that is loaded on demand (charts) is counted separately. The budget applies to every
// language, and to the coin with the largest index.
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { dist, entryOf, LANGUAGES, manifestName, needed, readManifest } from "./output.mjs";

const JAVASCRIPT_BYTES_MAX = 200_000;

const sizes = new Map(
  readdirSync(join(dist, "assets")).map((name) => [
    `assets/${name}`,
    gzipSync(readFileSync(join(dist, "assets", name)), { level: 9 }).length,
  ]),
);
const kilobytes = (bytes) => `${(bytes / 1000).toFixed(1)} kB`;
const sum = (files, ending = "") =>
  [...files]
    .filter((file) => file.endsWith(ending))
    .reduce((bytes, file) => bytes + sizes.get(file), 0);

/** The first load of each page in a language, largest first. */
function pagesOf(language) {
  const manifest = readManifest(language);
  // Visitors do not need the manifest.
  rmSync(join(dist, manifestName(language)));
  const keys = Object.keys(manifest);
  /** A page of a feature is loaded with the frames that the feature puts around its pages. */
  const framesOf = (page) =>
    keys.filter((key) => key.endsWith("-frame.tsx") && page.startsWith(`${dirname(key)}/`));
  const largest = (parts) =>
    ["", ...keys.filter((key) => /^src\/coins\/[^/]+\/index\.ts$/.test(key))]
      .map((coin) => [...parts, coin].reduce((all, part) => needed(manifest, part, all), new Set()))
      .sort((a, b) => sum(b, ".js") - sum(a, ".js"))[0];
  return keys
    .filter((key) => /features\/.*page\.tsx$/.test(key))
    .filter((key) => language === "en" || !key.includes("features/panel/"))
    .map((key) => {
      const files = largest([entryOf(manifest), ...framesOf(key), key]);
      return { key, bytes: sum(files, ".js"), files };
    })
    .sort((a, b) => b.bytes - a.bytes);
}

const builds = LANGUAGES.map((language) => ({ language, pages: pagesOf(language) }));
const row = (cells, name = "") => `${cells.map((cell) => cell.padStart(10)).join("")}  ${name}`;
console.log(row(LANGUAGES));
for (const { key } of builds[0].pages) {
  const loads = builds.map(({ pages }) => pages.find((page) => page.key === key));
  const cells = loads.map((load) => (load ? kilobytes(load.bytes) : "–"));
  console.log(row(cells, key.replace("src/features/", "")));
}
for (const { language, pages } of builds) {
  const [{ bytes, files }] = pages;
  console.log(
    `dashboard (${language}): first load at most ${kilobytes(bytes)} of JavaScript ` +
      `(allowed ${kilobytes(JAVASCRIPT_BYTES_MAX)}) and ${kilobytes(sum(files, ".css"))} of CSS, gzip`,
  );
  if (bytes > JAVASCRIPT_BYTES_MAX) {
    console.error("dashboard: the first load is too large; load what not every visit needs lazily");
    process.exitCode = 1;
  }
}
console.log(`dashboard: ${kilobytes(sum(sizes.keys()))} in all`);
