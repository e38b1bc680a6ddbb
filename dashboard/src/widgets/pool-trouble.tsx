// What keeps the pool from working as its terms promise.

import { useQuery } from "@tanstack/react-query";
import { nodesQuery, poolQuery, reserveQuery } from "@/api/queries";
import { isPaidPerShare } from "@/lib/earnings";
import { trouble as messages } from "@/lib/messages";
import { Banner } from "@/ui/banner";

export function useTrouble(): { trouble: keyof typeof messages | null; isFetched: boolean } {
  const nodes = useQuery(nodesQuery);
  const pool = useQuery(poolQuery);
  const enabled = pool.data?.settings?.schemes.some(({ name }) => isPaidPerShare(name)) ?? false;
  const reserve = useQuery({ ...reserveQuery, enabled });
  const isFetched = nodes.isFetched && pool.isFetched && (reserve.isFetched || !enabled);
  if (nodes.data?.health === "no_quorum") return { trouble: "outage", isFetched };
  const level = enabled ? reserve.data?.reserve?.level : null;
  return { trouble: level === "exhausted" || level === "stopped" ? level : null, isFetched };
}

/** `usesReserve` is false for miners whom the reserve does not concern. */
export function PoolTrouble({ usesReserve = true }: { usesReserve?: boolean }) {
  const { trouble } = useTrouble();
  if (!trouble || (trouble !== "outage" && !usesReserve)) return null;
  return (
    <Banner tone={trouble === "exhausted" ? "warn" : "bad"}>
      <p className="font-semibold">{messages[trouble].title}</p>
      <p className="text-sm">{messages[trouble].text}</p>
    </Banner>
  );
}
