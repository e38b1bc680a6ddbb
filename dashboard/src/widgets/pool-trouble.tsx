// What keeps the pool from working as its terms promise.

import { useQuery } from "@tanstack/react-query";
import { nodesQuery, poolQuery, reserveQuery } from "@/api/queries";
import { arePayoutsDelayed, isMiningStopped } from "@/api/verdict";
import { isPaidPerShare } from "@/lib/earnings";
import { trouble as messages } from "@/lib/messages";
import { Banner } from "@/ui/banner";

type Trouble = keyof typeof messages | null;

/** `notice` is the most specific message for the `trouble`. */
export function useTrouble() {
  const nodes = useQuery(nodesQuery);
  const pool = useQuery(poolQuery);
  const enabled = pool.data?.settings?.schemes.some(({ name }) => isPaidPerShare(name)) ?? false;
  const reserve = useQuery({ ...reserveQuery, enabled });
  const isFetched = nodes.isFetched && pool.isFetched && (reserve.isFetched || !enabled);
  const level = enabled ? reserve.data?.reserve?.level : null;
  const ofReserve = level === "exhausted" || level === "stopped" ? level : null;
  const trouble: Trouble = isMiningStopped(nodes.data) ? "outage" : ofReserve;
  const isOnlyReserve = level === "stopped" && nodes.data?.health !== "no_quorum";
  const notice = trouble && messages[isOnlyReserve ? "stopped" : trouble];
  return { trouble, notice, isDelayed: arePayoutsDelayed(nodes.data), isFetched };
}

/** `usesReserve` is false for miners whom the reserve does not concern. */
export function PoolTrouble({ usesReserve = true }: { usesReserve?: boolean }) {
  const { trouble, notice } = useTrouble();
  if (!notice || (trouble !== "outage" && !usesReserve)) return null;
  return (
    <Banner tone={trouble === "exhausted" ? "warn" : "bad"}>
      <p className="font-semibold">{notice.title}</p>
      <p className="text-sm">{notice.text}</p>
    </Banner>
  );
}
