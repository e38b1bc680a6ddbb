// The coin of this page. It is selected once, before anything that depends on it is rendered, and
// switching loads another page. Caches and query keys therefore never hold two coins.

import { DEFAULT_ADAPTER } from "@/coins";
import { coin, defaultCoin, setCoin } from "@/coins/current";
import type { Adapter, Coin } from "@/coins/types";

export { loadAdapter, loadOwnAdapter } from "@/coins";
export { coin, DEFAULT_COIN, defaultCoin, setDefaultCoin } from "@/coins/current";
export type * from "@/coins/types";

export let adapter = DEFAULT_ADAPTER;

export function selectCoin(selected: Coin, itsAdapter: Adapter): void {
  setCoin(selected);
  adapter = itsAdapter;
}

/** The coin that a page's path names, and the path without its prefix. */
export function splitPath(path: string): { name: string; rest: string } {
  const [, name = defaultCoin.name, rest = path] = /^\/coins\/([^/]+)(.*)/.exec(path) ?? [];
  return { name: name.toLowerCase(), rest: rest || "/" };
}

export function prefixOf(name = coin.name): string {
  return name === defaultCoin.name ? "" : `/coins/${name}`;
}

/** The absolute URL of one of this coin's pages. */
export function pageUrl(path: string): string {
  return location.origin + prefixOf() + path;
}

/** Inserts this coin's prefix into a path or URL of the API. The list of coins has none. */
export function forCoin(url: string): string {
  return url.replace(/\/(api|admin)\/v1(?!\/coins\b)/, `$&${prefixOf()}`);
}

/** The open page in another coin, without what belongs to this one: an address, a block or a query. */
export function samePageIn(name: string): string {
  const { rest } = splitPath(location.pathname);
  if (rest.startsWith("/blocks/")) return `${prefixOf(name)}/blocks`;
  // Two leading slashes would name another host.
  return prefixOf(name) + (/^\/(miner\/|\/)/.test(rest) ? "/" : rest);
}
