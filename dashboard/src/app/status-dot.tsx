import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { connectionStore } from "@/api/connection";
import { nodesQuery } from "@/api/queries";
import { useStore } from "@/api/store";
import { connection as messages, navigation, trouble } from "@/lib/messages";
import { formatClock } from "@/lib/time";
import { cx } from "@/ui/cx";
import { Popover } from "@/ui/popover";
import { useNow } from "@/ui/when";

/** Data older than this is stale. */
const OLD_MS = 90_000;

/** The page's connection and the pool's health in one dot. It shows words only for a problem. */
export function StatusDot() {
  const { state, nodeId, receivedAt_ms } = useStore(connectionStore);
  const { data: nodes } = useQuery(nodesQuery);
  useNow();
  const isCurrent = state === "live" || state === "connecting";
  const updates = !isCurrent && Date.now() - receivedAt_ms > OLD_MS ? "offline" : state;
  const isCutOff = nodes?.is_cut_off;
  const isDegraded = nodes?.health === "degraded" || nodes?.items.some((node) => node.drain_phase);
  const health =
    isCutOff || nodes?.is_mining_stopped ? "stopped" : isDegraded ? "degraded" : "healthy";
  const isCluster = nodes !== undefined && nodes.items.length > 1;
  const summary = isCluster
    ? messages.cluster(nodes.items.filter(({ serving }) => serving).length, nodes.items.length)
    : messages.singleNodeStates[health];
  const poolText = isCutOff ? messages.cutOff : summary;
  const clusterText = isCutOff ? trouble.cutOff.title : messages.clusterStates[health];
  const colour =
    updates === "offline" || health === "stopped"
      ? "bg-bad"
      : !isCurrent || health === "degraded"
        ? "bg-warn"
        : state === "live"
          ? "bg-good"
          : "bg-line-strong";
  return (
    <Popover
      label={navigation.status}
      className="flex h-9 min-w-9 shrink-0 items-center justify-center gap-2 rounded-lg px-2 text-[0.82rem] whitespace-nowrap hover:bg-raised"
      button={
        <>
          <span aria-hidden className={cx("size-2.5 rounded-full", colour)} />
          <span className={cx(isCurrent && "sr-only")}>
            {updates === "offline"
              ? messages.dataFrom(formatClock(receivedAt_ms))
              : messages[updates]}
          </span>{" "}
          <span className={cx((health === "healthy" || !isCurrent) && "sr-only")}>
            {nodes && poolText}
          </span>
        </>
      }
    >
      <div className="flex max-w-64 flex-col gap-1.5">
        {nodes && <p className="font-medium">{isCluster ? clusterText : poolText}</p>}
        {!isCutOff && <p>{messages.about[updates]}</p>}
        {isCluster && nodeId !== null && (
          <p className="text-muted">{messages.servedBy(messages.node(nodeId))}</p>
        )}
        <Link to="/status" className="link w-fit py-0.5">
          {navigation.status}
        </Link>
      </div>
    </Popover>
  );
}
