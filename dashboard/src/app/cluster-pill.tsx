import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { nodesQuery } from "@/api/queries";
import { connection, navigation } from "@/lib/messages";
import { cx } from "@/ui/cx";

const TONES = { healthy: "bg-good", degraded: "bg-warn", no_quorum: "bg-bad" };

/** The pool's health, with the number of nodes that are up if it has several. */
export function ClusterPill() {
  const { data } = useQuery(nodesQuery);
  const nodes = data?.items ?? [];
  const isCluster = nodes.length > 1;
  const up = nodes.filter((node) => node.serving).length;
  return (
    <Link
      to="/status"
      title={data && isCluster ? connection.clusterStates[data.health] : navigation.status}
      className="flex h-8 w-[6.7rem] shrink-0 items-center justify-center gap-2 rounded-full border border-line text-[0.82rem] whitespace-nowrap hover:bg-raised max-sm:hidden"
    >
      {data ? (
        <>
          <span className="flex gap-[3px]" aria-hidden>
            {nodes.map(({ id, serving }) => (
              <span
                key={id}
                className={cx(
                  "h-2.5 w-[5px] rounded-sm",
                  serving ? TONES[data.health] : "bg-line-strong",
                )}
              />
            ))}
          </span>
          <span>
            {isCluster
              ? `${connection.cluster(up, nodes.length)} ${connection.nodes}`
              : connection.singleNodeStates[data.health]}
          </span>
        </>
      ) : (
        navigation.status
      )}
    </Link>
  );
}
