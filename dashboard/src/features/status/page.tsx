import { useQuery } from "@tanstack/react-query";
import { CircleAlert, CircleCheck, CircleX } from "lucide-react";
import { nodesQuery } from "@/api/queries";
import type { Nodes } from "@/api/types";
import { status } from "@/lib/messages";
import { onlyDelayedProviders } from "@/lib/sale";
import { formatRoughly } from "@/lib/time";
import { cx } from "@/ui/cx";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel } from "@/ui/panel";
import { When } from "@/ui/when";
import { PoolTrouble, useClosureNotice, useTrouble } from "@/widgets/pool-trouble";
import { IncidentsPanel } from "./incidents-panel";
import { NodesTable } from "./nodes-table";

export default function StatusPage() {
  const nodes = useQuery(nodesQuery);
  const { isFetched, trouble } = useTrouble();
  return (
    <div className="flex min-h-dvh flex-col gap-5 max-sm:gap-4">
      <PageTitle title={status.title} intro={status.intro} />
      {trouble === "cutOff" ? (
        <PoolTrouble />
      ) : (
        <Health nodes={isFetched ? nodes.data : undefined} />
      )}
      {/* Nothing is drawn below content of unknown height until that has loaded, or it would move. */}
      {isFetched && (
        <Panel title={status.nodes} flush>
          <Loaded query={nodes} skeleton={null}>
            {({ items, is_cut_off, is_mining_stopped }) => (
              <NodesTable
                items={is_mining_stopped ? items.map(notServing) : items}
                isCutOff={is_cut_off}
              />
            )}
          </Loaded>
        </Panel>
      )}
      {isFetched && <Outages outages={nodes.data?.outages ?? []} />}
      {isFetched && <IncidentsPanel />}
    </div>
  );
}

function Outages({ outages }: { outages: Nodes["outages"] }) {
  if (outages.length === 0) return null;
  return (
    <Panel title={status.outages.title} flush>
      <ol className="divide-y divide-line">
        {outages.map(({ since_ms, until_ms }) => (
          <li
            key={since_ms}
            className="flex flex-wrap items-baseline justify-between gap-x-4 gap-y-1 px-5 py-3"
          >
            {status.outages.row(formatRoughly(until_ms - since_ms))}
            <span className="text-[0.88rem] text-muted">
              <When at_ms={since_ms} />
            </span>
          </li>
        ))}
      </ol>
    </Panel>
  );
}

/** A node keeps its miners for some seconds, although it can no longer accept their shares. */
const notServing = (node: Nodes["items"][number]) => ({ ...node, serving: false });

const LOOKS = {
  healthy: { icon: CircleCheck, className: "border-good/35 bg-good/10 text-good" },
  degraded: { icon: CircleAlert, className: "border-warn/40 bg-warn-soft text-warn" },
  down: { icon: CircleX, className: "border-bad/40 bg-bad-soft text-bad" },
};

type Notice = { title: string; text: string } & (typeof LOOKS)[keyof typeof LOOKS];

/** The state of mining, and then of payouts if they are delayed. */
function useNotices(nodes: Nodes | undefined): Notice[] {
  const { trouble, notice, delayed: methods } = useTrouble();
  const closed = useClosureNotice();
  const isDelayed = methods.length > 0;
  const providers = onlyDelayedProviders(methods);
  const title = providers ? status.delayedThrough(providers) : status.delayed.title;
  const delayed = isDelayed ? [{ ...status.delayed, title, ...LOOKS.degraded }] : [];
  const mining = (title: string, detail: string) => ({
    title,
    text: `${status.mining} ${detail}`,
    ...LOOKS.degraded,
  });
  const { health, about } = status;
  if (notice)
    return [{ ...notice, ...LOOKS[trouble === "exhausted" ? "degraded" : "down"] }, ...delayed];
  if (closed) return [{ ...closed, ...LOOKS.degraded }, ...delayed];
  if (nodes?.health === "degraded") return [mining(health.degraded, about.degraded), ...delayed];
  if (nodes?.items.some((node) => node.drain_phase))
    return [mining(status.maintenance, about.maintenance), ...delayed];
  if (isDelayed) return [mining(title, status.delayed.text)];
  // While loading, reserves the space of the usual text.
  return [{ title: health.healthy, text: about.healthy, ...LOOKS.healthy }];
}

function Health({ nodes }: { nodes: Nodes | undefined }) {
  return useNotices(nodes).map(({ icon: Icon, className, title, text }) => (
    <div
      key={title}
      className={cx(
        "flex items-start gap-3 rounded-[10px] border px-5 py-3.5",
        nodes ? className : "skeleton *:invisible",
      )}
    >
      <Icon size={20} aria-hidden className="mt-0.5 shrink-0" />
      <div>
        <p className="font-semibold">{title}</p>
        <p className="text-[0.92rem] text-ink">{text}</p>
      </div>
    </div>
  ));
}
