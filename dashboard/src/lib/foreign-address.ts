// Recognizes the addresses of the pool's other coins.

import { useQuery } from "@tanstack/react-query";
import { checkAddress } from "./address";
import { type Coin, coin, loadOwnAdapter } from "./coin";
import { withoutBlanks } from "./typed";

export type ForeignAddress = { coin: Coin; address: string };

/** The other coins' folders are loaded only once the text is not an address of this coin. */
export function useForeignAddress(typed: string, coins: readonly Coin[]): ForeignAddress | null {
  const text = withoutBlanks(typed);
  const others = coins.filter(({ name }) => name !== coin.name);
  const names = others.map(({ name }) => name);
  const isCandidate = names.length > 0 && text !== "" && !checkAddress(text).ok;
  const { data } = useQuery({
    queryKey: ["adapters", names],
    queryFn: () => Promise.all(names.map(loadOwnAdapter)),
    staleTime: Number.POSITIVE_INFINITY,
    enabled: isCandidate,
  });
  for (const [index, other] of others.entries()) {
    const check = isCandidate ? data?.[index]?.checkAddress(text) : undefined;
    if (check?.ok) return { coin: other, address: check.address };
  }
  return null;
}
