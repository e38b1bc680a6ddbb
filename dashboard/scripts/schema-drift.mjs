// Fails when the types of the API are not those of openapi.json, which the node's tests keep equal
// to what the node serves. `npm run gen` makes them anew.

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import openapiTypescript, { astToString } from "openapi-typescript";

const dashboard = join(dirname(fileURLToPath(import.meta.url)), "..");
// The command line puts a comment in front, which says nothing of the API.
const bare = (text) => text.replace(/^\/\*\*[\s\S]*?\*\/\s*/, "");
const TYPES = {
  "openapi.json": "src/api/schema.d.ts",
  "panel.openapi.json": "src/api/panel-schema.d.ts",
};

for (const [source, types] of Object.entries(TYPES)) {
  const document = JSON.parse(readFileSync(join(dashboard, source), "utf8"));
  const committed = readFileSync(join(dashboard, types), "utf8");
  const made = astToString(await openapiTypescript(document));
  const formatted = execFileSync(
    "node_modules/.bin/biome",
    ["format", "--stdin-file-path=schema.d.ts"],
    {
      cwd: dashboard,
      input: made,
      encoding: "utf8",
    },
  );
  if (bare(committed) !== bare(formatted)) {
    console.error(`dashboard: ${types} is not what ${source} says; run: npm run gen`);
    process.exit(1);
  }
}
