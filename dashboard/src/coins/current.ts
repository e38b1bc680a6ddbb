// The page's coin, for messages. Keep this file free of imports that run code: the bundler would
// put every message that names the coin into the entry script. Other code uses lib/coin.ts.

import type { Coin } from "./types";

/** The default coin, unless the node embeds another in the page. */
export const DEFAULT_COIN: Coin = {
  name: "xelis",
  display_name: "XELIS",
  symbol: "XEL",
  decimals: 8,
};

/** The coin of paths without a prefix. */
export let defaultCoin = DEFAULT_COIN;

export let coin = DEFAULT_COIN;

export function setDefaultCoin(embedded: Coin): void {
  defaultCoin = embedded;
}

export function setCoin(selected: Coin): void {
  coin = selected;
}
