// Recognizes the addresses of the pool's other coins.

import { useQuery } from "@tanstack/react-query";
import { checkAddress } from "./address";
import { type Coin, coin, loadOwnAdapter } from "./coin";
import { withoutBlanks } from "./typed";

export type ForeignAddress = { coin: Coin; address: string };

/** The other coins' folders are loaded only once the text is not an address of this coin. */
export async function findForeignAddress(
  typed: string,
  coins: readonly Coin[],
): Promise<ForeignAddress | null> {
  const text = withoutBlanks(typed);
  if (text === "" || checkAddress(text).ok) return null;
  for (const other of coins.filter(({ name }) => name !== coin.name)) {
    const adapter = await loadOwnAdapter(other.name).catch(() => null);
    const check = adapter?.checkAddress(text);
    if (check?.ok) return { coin: other, address: check.address };
  }
  return null;
}

export function useForeignAddress(typed: string, coins: readonly Coin[]): ForeignAddress | null {
  const { data } = useQuery({
    queryKey: ["foreign address", typed, coins],
    changesWith: "nothing",
    queryFn: () => findForeignAddress(typed, coins),
    enabled: coins.length > 1,
    gcTime: 0,
  });
  return data ?? null;
}
