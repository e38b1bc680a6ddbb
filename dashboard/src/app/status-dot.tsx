import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { useClosure } from "@/api/coins";
import { connectionStore, useStaleSince } from "@/api/connection";
import { nodesQuery } from "@/api/queries";
import { useStore } from "@/api/store";
import { coin } from "@/lib/coin";
import { coins as coinWords, connection as messages, navigation, trouble } from "@/lib/messages";
import { formatClock } from "@/lib/time";
import { cx } from "@/ui/cx";
import { Popover } from "@/ui/popover";

/** The page's connection and the pool's health in one dot. It shows words only for a problem. */
export function StatusDot() {
  const { state, nodeId, receivedAt_ms, isUnreachable } = useStore(connectionStore);
  const { data } = useQuery(nodesQuery);
  const nodes = isUnreachable ? undefined : data;
  const staleSince_ms = useStaleSince();
  const dataFrom_ms = isUnreachable ? receivedAt_ms : staleSince_ms;
  const isCurrent = dataFrom_ms === null && (state === "live" || state === "connecting");
  const closed = useClosure() && coinWords.closedTitle(coin.display_name);
  const isCutOff = nodes?.is_cut_off;
  const isDegraded = nodes?.health === "degraded" || nodes?.items.some((node) => node.drain_phase);
  const health =
    isCutOff || nodes?.is_mining_stopped ? "stopped" : isDegraded ? "degraded" : "healthy";
  const isCluster = nodes !== undefined && nodes.items.length > 1;
  const summary = isCluster
    ? messages.cluster(
        nodes.items.filter(({ serving }) => serving && !nodes.is_mining_stopped).length,
        nodes.items.length,
      )
    : messages.singleNodeStates[health];
  const poolText = isCutOff ? messages.cutOff : (closed ?? summary);
  const clusterText = isCutOff ? trouble.cutOff.title : (closed ?? messages.clusterStates[health]);
  const colour =
    isUnreachable || health === "stopped"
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
            {dataFrom_ms === null ? messages[state] : messages.dataFrom(formatClock(dataFrom_ms))}
          </span>{" "}
          <span className={cx((health === "healthy" || !isCurrent) && "sr-only")}>
            {nodes && poolText}
          </span>
        </>
      }
    >
      <div className="flex max-w-64 flex-col gap-1.5">
        {nodes && <p className="font-medium">{isCluster ? clusterText : poolText}</p>}
        {!isCutOff && <p>{isUnreachable ? messages.unreachable.text : messages.about[state]}</p>}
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
