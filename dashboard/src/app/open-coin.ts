import type { QueryClient } from "@tanstack/react-query";
import { coinsQuery } from "@/api/coins";
import {
  type Coin,
  defaultCoin,
  loadAdapter,
  prefixOf,
  selectCoin,
  setDefaultCoin,
  splitPath,
} from "@/lib/coin";
import { isOfPanel } from "./pages";

/**
 * Selects the coin that the URL names, and returns the router's base path. An unknown coin gets
 * none, so no route matches. The default coin needs no request.
 */
export async function openCoin(queryClient: QueryClient): Promise<string> {
  const embedded = document.getElementById("default-coin")?.textContent;
  if (embedded) {
    const chosen: Coin = JSON.parse(embedded);
    setDefaultCoin(chosen);
    selectCoin(chosen, await loadAdapter(chosen.name));
  }
  const { pathname, search, hash } = location;
  const { name, rest } = splitPath(pathname);
  // The panel lists its coins only after the login, and selects one then.
  if (name !== defaultCoin.name && !isOfPanel(pathname)) {
    const [{ coins }, adapter] = await Promise.all([
      queryClient.fetchQuery(coinsQuery),
      loadAdapter(name),
    ]);
    const found = coins.find((coin) => coin.name === name);
    if (!found) return "";
    selectCoin(found, adapter);
  }
  const prefix = prefixOf(name);
  if (prefix + rest !== pathname) {
    history.replaceState(null, "", location.origin + prefix + rest + search + hash);
  }
  return prefix;
}
