import { useQuery } from "@tanstack/react-query";
import { CircleAlert, CircleCheck, CircleX } from "lucide-react";
import { nodesQuery } from "@/api/queries";
import type { Nodes } from "@/api/types";
import { status, trouble as troubles } from "@/lib/messages";
import { cx } from "@/ui/cx";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel } from "@/ui/panel";
import { useTrouble } from "@/widgets/pool-trouble";
import { IncidentsPanel } from "./incidents-panel";
import { NodesTable } from "./nodes-table";

export default function StatusPage() {
  const nodes = useQuery(nodesQuery);
  const { isFetched } = useTrouble();
  return (
    <div className="flex min-h-dvh flex-col gap-5 max-sm:gap-4">
      <PageTitle title={status.title} intro={status.intro} />
      <Health nodes={isFetched ? nodes.data : undefined} />
      {/* Nothing is drawn below content of unknown height until that has loaded, or it would move. */}
      {isFetched && (
        <Panel title={status.nodes} flush>
          <Loaded query={nodes} skeleton={null}>
            {({ items }) => <NodesTable items={items} />}
          </Loaded>
        </Panel>
      )}
      {isFetched && <IncidentsPanel />}
    </div>
  );
}

const LOOKS = {
  healthy: { icon: CircleCheck, className: "border-good/35 bg-good/10 text-good" },
  degraded: { icon: CircleAlert, className: "border-warn/40 bg-warn-soft text-warn" },
  down: { icon: CircleX, className: "border-bad/40 bg-bad-soft text-bad" },
};

function useHealth(nodes: Nodes | undefined) {
  const { trouble } = useTrouble();
  if (trouble)
    return { ...troubles[trouble], ...LOOKS[trouble === "exhausted" ? "degraded" : "down"] };
  // While loading, reserves the space of the usual text.
  const health = nodes?.health === "degraded" ? "degraded" : "healthy";
  if (health === "healthy" && nodes?.are_payouts_delayed)
    return { ...status.delayed, ...LOOKS.degraded };
  return { title: status.health[health], text: status.about[health], ...LOOKS[health] };
}

function Health({ nodes }: { nodes: Nodes | undefined }) {
  const { icon: Icon, className, title, text } = useHealth(nodes);
  return (
    <div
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
  );
}
