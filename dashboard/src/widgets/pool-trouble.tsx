// What keeps the pool from working as its terms promise.

import { useQuery } from "@tanstack/react-query";
import { connectionStore } from "@/api/connection";
import { useLinks } from "@/api/links";
import { otherOrigins } from "@/api/nodes";
import { nodesQuery, poolQuery, reserveQuery } from "@/api/queries";
import { useStore } from "@/api/store";
import { isPaidPerShare } from "@/lib/earnings";
import { trouble as messages } from "@/lib/messages";
import { Banner } from "@/ui/banner";
import { NodeLinks } from "@/ui/node-links";

/** Why the figures say nothing about who is mining now. */
export type Interruption = "outage" | "cutOff" | null;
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
  const outage = nodes.data?.is_mining_stopped ? "outage" : null;
  const interruption: Interruption = nodes.data?.is_cut_off ? "cutOff" : outage;
  const trouble: Trouble = interruption ?? ofReserve;
  const isOnlyReserve = level === "stopped" && outage && nodes.data?.health !== "no_quorum";
  const notice = trouble && messages[isOnlyReserve ? "stopped" : trouble];
  return { trouble, interruption, notice, delayed: nodes.data?.delayed_methods ?? [], isFetched };
}

/** A figure of current mining. The ledger keeps its last value while no shares arrive. */
export function liveFigure(value: number, interruption: Interruption): number | null {
  if (interruption === "cutOff") return null;
  return interruption === "outage" ? 0 : value;
}

/** `usesReserve` is false for miners whom the reserve does not concern. */
export function PoolTrouble({ usesReserve = true }: { usesReserve?: boolean }) {
  const { trouble, interruption, notice } = useTrouble();
  if (!notice || (!interruption && !usesReserve)) return null;
  return (
    <Banner tone={trouble === "exhausted" ? "warn" : "bad"}>
      <p className="font-semibold">{notice.title}</p>
      <p className="text-sm">{notice.text}</p>
      {trouble === "cutOff" && <OtherServers />}
    </Banner>
  );
}

function OtherServers() {
  const { nodeId } = useStore(connectionStore);
  const others = useQuery(nodesQuery).data?.items.filter(({ id }) => id !== nodeId) ?? [];
  const origins = otherOrigins([useLinks().mainSite, ...others.map(({ api_url }) => api_url)]);
  return origins.length > 0 && <NodeLinks origins={origins} className="mt-1 text-sm" />;
}
