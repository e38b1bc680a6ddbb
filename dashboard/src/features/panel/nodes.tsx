// One row for each node, which unfolds to its details.

import { ChevronRight } from "lucide-react";
import type { Schemas } from "@/api/panel";
import { nodes as words } from "@/lib/messages/panel-overview";
import { formatCount, formatHashrate } from "@/lib/number";
import { State } from "@/ui/badge";
import { Panel } from "@/ui/panel";
import { Since, When } from "@/ui/when";
import { Code, Fact } from "./parts";

const ROLE_TONES = {
  leader: "good",
  follower: "good",
  candidate: "warn",
  learner: "busy",
  stopped: "bad",
  unreachable: "bad",
} as const;

export function Nodes({ cluster }: { cluster: Schemas["ClusterStatus"] }) {
  return (
    <Panel title={words.title} flush>
      <ul className="divide-y divide-line">
        {cluster.nodes.map((node) => (
          <li key={node.id}>
            <Node node={node} isResponding={node.id === cluster.node_id} />
          </li>
        ))}
      </ul>
    </Panel>
  );
}

function Node({ node, isResponding }: { node: Schemas["ClusterNode"]; isResponding: boolean }) {
  return (
    <details className="group px-5 max-sm:px-4">
      <summary className="flex min-h-12 list-none items-center gap-3 [&::-webkit-details-marker]:hidden">
        <ChevronRight size={15} aria-hidden className="shrink-0 text-muted group-open:rotate-90" />
        <b className="font-semibold whitespace-nowrap">{words.node(node.id)}</b>
        <span className="min-w-0 flex-1 truncate text-muted max-sm:invisible">
          {node.public?.region ?? node.public?.name}
        </span>
        {node.reachable && (
          <>
            <span className="text-muted max-sm:hidden">
              {words.connections(node.connections ?? 0)}
            </span>
            <span className="text-right sm:w-28">{formatHashrate(node.hashrate)}</span>
          </>
        )}
        <State tone={ROLE_TONES[node.role]} className="w-24 sm:ml-6">
          {words.roles[node.role]}
        </State>
      </summary>
      <dl className="gap-x-12 pb-3 md:columns-2 [&>*]:break-inside-avoid">
        <Fact name={words.address}>
          {node.address} {isResponding && words.responding}
        </Fact>
        {node.reachable && <Consensus {...node} />}
        {node.vitals && <Vitals {...node.vitals} />}
      </dl>
    </details>
  );
}

function Consensus(node: Schemas["ClusterNode"]) {
  return (
    <>
      <Fact name={words.version}>
        {node.version} {node.revision && `(${node.revision})`}
      </Fact>
      <Fact name={words.uptime}>
        <Since at_ms={node.started_at_ms} />
      </Fact>
      <Fact name={words.term}>{formatCount(node.term)}</Fact>
      <Fact name={words.index}>{formatCount(node.applied_index)}</Fact>
      <Fact name={words.lag}>{formatCount(node.lag)}</Fact>
      {node.digest && (
        <Fact name={words.digest}>
          <Code>{node.digest.slice(0, 16)}</Code>
        </Fact>
      )}
    </>
  );
}

function Vitals({ daemons, gauges }: Schemas["Vitals"]) {
  return (
    <>
      {daemons.map(({ name, healthy, height }) => (
        <Fact key={name} name={words.daemon(name)}>
          <State tone={healthy ? "good" : "bad"} className="align-top">
            {healthy ? words.height(formatCount(height)) : words.unused}
          </State>
        </Fact>
      ))}
      {gauges.verification_capacity && (
        <Fact name={words.verification}>
          {words.utilization(
            gauges.verification_percent ?? 0,
            formatCount(gauges.verification_capacity),
          )}
        </Fact>
      )}
      {gauges.share_interval_ms && (
        <Fact name={words.shareInterval}>{words.seconds(gauges.share_interval_ms / 1_000)}</Fact>
      )}
      <Fact name={words.backup}>
        {gauges.backup_at_ms ? <When at_ms={gauges.backup_at_ms} /> : words.none}
      </Fact>
      {gauges.backup_copied_at_ms && (
        <Fact name={words.copied}>
          <When at_ms={gauges.backup_copied_at_ms} />
        </Fact>
      )}
      {gauges.certificates.map(({ purpose, expires_at_ms }) => (
        <Fact key={purpose} name={words.certificates[purpose] ?? purpose}>
          <When at_ms={expires_at_ms} />
        </Fact>
      ))}
    </>
  );
}
