// The coins' folders. The default coin's index is part of the entry script, so that its pages wait
// for no further request.

import { DEFAULT_COIN } from "./current";
import type { Adapter } from "./types";
import xelis from "./xelis";

export const DEFAULT_ADAPTER = xelis;

const FOLDERS = import.meta.glob<Adapter>(
  ["./*/index.ts", "!./xelis/index.ts", "!./generic/index.ts"],
  { import: "default" },
);

/** The adapter from the coin's own folder, if it has one. */
export async function loadOwnAdapter(name: string): Promise<Adapter | undefined> {
  return name === DEFAULT_COIN.name ? xelis : FOLDERS[`./${name}/index.ts`]?.();
}

export async function loadAdapter(name: string): Promise<Adapter> {
  return (await loadOwnAdapter(name)) ?? (await import("./generic")).default;
}
