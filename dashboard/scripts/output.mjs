// What the build produces: one set of scripts and one manifest per language.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = join(dirname(fileURLToPath(import.meta.url)), "..");
const readJson = (file) => JSON.parse(readFileSync(file, "utf8"));

export const dist = join(root, "dist");
export const LANGUAGES = Object.keys(readJson(join(root, "src/lib/languages.json")));

export const manifestName = (language) => `manifest-${language}.json`;
export const readManifest = (language) => readJson(join(dist, manifestName(language)));

export function entryOf(manifest) {
  const entry = Object.keys(manifest).find((key) => manifest[key].isEntry);
  if (!entry) throw new Error("the build has no entry; was it complete?");
  return entry;
}

/** A chunk's file, followed by all its static imports. */
export function needed(manifest, key, files = new Set()) {
  const part = manifest[key];
  if (!part || files.has(part.file)) return files;
  for (const file of [part.file, ...(part.css ?? [])]) files.add(file);
  for (const imported of part.imports ?? []) needed(manifest, imported, files);
  return files;
}
