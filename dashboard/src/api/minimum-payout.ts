// Changing an address's minimum payout, for the miner page and for accounts.

import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { feeOfPayee } from "@/lib/fee";
import { changeSettings } from "./ownership";
import { payoutsQuery, poolQuery } from "./queries";
import { useChange } from "./settings-change";

export type MinimumPayout = ReturnType<typeof useMinimumPayout>;

export function useMinimumPayout(address: string) {
  const [typed, setTyped] = useState<string | null>(null);
  const change = useChange(
    address,
    (payout_threshold_atomic: string | null) =>
      changeSettings(address, { payout_threshold_atomic }),
    () => setTyped(null),
  );
  const pool = useQuery(poolQuery);
  const payouts = useInfiniteQuery(payoutsQuery);
  return {
    /** Null until the owner edits the amount. */
    typed,
    onType: (text: string) => {
      setTyped(text);
      change.forget();
    },
    change,
    feePayer: pool.data?.settings?.network_fee_payer,
    /** One recipient's network fee in recent payouts. */
    networkFee: feeOfPayee(payouts.data?.pages.flatMap((page) => page.items) ?? []),
  };
}
