import { useQuery } from "@tanstack/react-query";
import { CircleAlert, CircleCheck, CircleX } from "lucide-react";
import { nodesQuery } from "@/api/queries";
import type { Nodes } from "@/api/types";
import { status } from "@/lib/messages";
import { cx } from "@/ui/cx";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel } from "@/ui/panel";
import { IncidentsPanel } from "./incidents-panel";
import { NodesTable } from "./nodes-table";

export default function StatusPage() {
  const nodes = useQuery(nodesQuery);
  return (
    <div className="flex min-h-dvh flex-col gap-5 max-sm:gap-4">
      <PageTitle title={status.title} intro={status.intro} />
      <Health health={nodes.data?.health} isDelayed={nodes.data?.are_payouts_delayed ?? false} />
      {/* Nothing is drawn below content of unknown height until that has loaded, or it would move. */}
      {!nodes.isPending && (
        <Panel title={status.nodes} flush>
          <Loaded query={nodes} skeleton={null}>
            {({ items }) => <NodesTable items={items} />}
          </Loaded>
        </Panel>
      )}
      {!nodes.isPending && <IncidentsPanel />}
    </div>
  );
}

const LOOKS = {
  healthy: { icon: CircleCheck, className: "border-good/35 bg-good/10 text-good" },
  degraded: { icon: CircleAlert, className: "border-warn/40 bg-warn-soft text-warn" },
  no_quorum: { icon: CircleX, className: "border-bad/40 bg-bad-soft text-bad" },
};

function Health({
  health,
  isDelayed,
}: {
  health: Nodes["health"] | undefined;
  isDelayed: boolean;
}) {
  // While loading, reserves the space of the usual text.
  const shown = health ?? "healthy";
  const { icon: Icon, className } = LOOKS[shown];
  return (
    <div
      className={cx(
        "flex items-start gap-3 rounded-[10px] border px-5 py-3.5",
        health ? className : "skeleton *:invisible",
      )}
    >
      <Icon size={20} aria-hidden className="mt-0.5 shrink-0" />
      <div>
        <p className="font-semibold">
          {isDelayed && shown === "healthy" ? status.delayed.title : status.health[shown]}
        </p>
        <p className="text-[0.92rem] text-ink">
          {isDelayed && shown === "healthy" ? status.delayed.text : status.about[shown]}
        </p>
      </div>
    </div>
  );
}
