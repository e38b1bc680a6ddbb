// The page's coin, for messages. Keep this file free of imports that run code: the bundler would
// put every message that names the coin into the entry script. Other code uses lib/coin.ts.

import type { Coin } from "./types";

/** The coin of paths without a prefix. */
export const DEFAULT_COIN: Coin = {
  name: "xelis",
  display_name: "XELIS",
  symbol: "XEL",
  decimals: 8,
};

export let coin = DEFAULT_COIN;

export function setCoin(selected: Coin): void {
  coin = selected;
}
