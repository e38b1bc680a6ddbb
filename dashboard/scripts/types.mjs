// Generates the API's types from the OpenAPI documents. A file's first line holds a digest of its
// inputs, so that a run with nothing to do is cheap and leaves the file untouched.
import { createHash } from "node:crypto";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";

const TYPES = {
  "openapi.json": "src/api/schema.d.ts",
  "panel.openapi.json": "src/api/panel-schema.d.ts",
};
const GENERATOR = ["scripts/types.mjs", "package-lock.json"];

const locate = (path) => new URL(`../${path}`, import.meta.url);
const read = (path) => readFileSync(locate(path), "utf8");

for (const [source, target] of Object.entries(TYPES)) {
  const inputs = [source, ...GENERATOR].map(read);
  const digest = createHash("sha256").update(inputs.join("\0")).digest("hex");
  const header = `// Generated from ${source} by \`npm run gen\`; do not edit. Inputs: ${digest}\n`;
  if (existsSync(locate(target)) && read(target).startsWith(header)) continue;
  // Loading the generator takes about a second.
  const { default: generate, astToString } = await import("openapi-typescript");
  const types = astToString(await generate(JSON.parse(inputs[0])));
  // An interrupted run must not leave a partial file with a valid header.
  const partial = locate(`${target}.${process.pid}`);
  writeFileSync(partial, header + types);
  renameSync(partial, locate(target));
}
