// One row for each node, which unfolds to its details.

import { ChevronRight } from "lucide-react";
import type { Schemas } from "@/api/panel";
import { nodes as messages } from "@/lib/messages/panel-overview";
import { formatCount, formatHashrate } from "@/lib/number";
import { State, Tag } from "@/ui/badge";
import { cx } from "@/ui/cx";
import { Panel } from "@/ui/panel";
import { Since, When } from "@/ui/when";
import { Code, DetailItem } from "./parts";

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
    <Panel title={messages.title} flush>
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
  const isOut = node.reachable && Boolean(node.drain_phase || !node.serving);
  return (
    <details className="group px-5 max-sm:px-4">
      <summary className="flex min-h-12 list-none items-center gap-3 [&::-webkit-details-marker]:hidden">
        <ChevronRight size={15} aria-hidden className="shrink-0 text-muted group-open:rotate-90" />
        <b className="font-semibold whitespace-nowrap">{messages.node(node.id)}</b>
        <span className="min-w-0 flex-1 truncate text-muted max-sm:invisible">
          {node.public?.region ?? node.public?.name}
        </span>
        {isOut && <Tag>{node.drain_phase ? messages.maintenance : messages.notServing}</Tag>}
        {node.reachable && (
          <>
            <span className="text-muted max-sm:hidden">
              {messages.connections(node.connections ?? 0)}
            </span>
            <span className={cx("text-right sm:w-28", isOut && "max-sm:hidden")}>
              {formatHashrate(node.hashrate)}
            </span>
          </>
        )}
        <State tone={ROLE_TONES[node.role]} className="w-24 sm:ml-6">
          {node.is_mining_only && node.role === "learner"
            ? messages.miningOnly
            : messages.roles[node.role]}
        </State>
      </summary>
      <dl className="gap-x-12 pb-3 md:columns-2 [&>*]:break-inside-avoid">
        <DetailItem name={messages.address}>
          {node.address} {isResponding && messages.responding}
        </DetailItem>
        {node.reachable && <Consensus {...node} />}
        {node.vitals && <Vitals {...node.vitals} />}
      </dl>
    </details>
  );
}

function Consensus(node: Schemas["ClusterNode"]) {
  return (
    <>
      <DetailItem name={messages.version}>
        {node.version} {node.revision && `(${node.revision})`}
      </DetailItem>
      <DetailItem name={messages.uptime}>
        <Since at_ms={node.started_at_ms} />
      </DetailItem>
      <DetailItem name={messages.term}>{formatCount(node.term)}</DetailItem>
      <DetailItem name={messages.index}>{formatCount(node.applied_index)}</DetailItem>
      <DetailItem name={messages.lag}>{formatCount(node.lag)}</DetailItem>
      {node.digest && (
        <DetailItem name={messages.digest}>
          <Code>{node.digest.slice(0, 16)}</Code>
        </DetailItem>
      )}
    </>
  );
}

function Vitals({ daemons, gauges }: Schemas["Vitals"]) {
  return (
    <>
      {daemons.map(({ name, healthy, height }) => (
        <DetailItem key={name} name={messages.daemon(name)}>
          <State tone={healthy ? "good" : "bad"} className="align-top">
            {healthy ? messages.height(formatCount(height)) : messages.unused}
          </State>
        </DetailItem>
      ))}
      {gauges.verification_capacity && (
        <DetailItem name={messages.verification}>
          {messages.utilization(
            gauges.verification_percent ?? 0,
            formatCount(gauges.verification_capacity),
          )}
        </DetailItem>
      )}
      {gauges.share_interval_ms && (
        <DetailItem name={messages.shareInterval}>
          {messages.seconds(gauges.share_interval_ms / 1_000)}
        </DetailItem>
      )}
      <DetailItem name={messages.backup}>
        {gauges.backup_at_ms ? <When at_ms={gauges.backup_at_ms} /> : messages.none}
      </DetailItem>
      {gauges.backup_copied_at_ms && (
        <DetailItem name={messages.copied}>
          <When at_ms={gauges.backup_copied_at_ms} />
        </DetailItem>
      )}
      {gauges.certificates.map(({ purpose, expires_at_ms }) => (
        <DetailItem key={purpose} name={messages.certificates[purpose] ?? purpose}>
          <When at_ms={expires_at_ms} />
        </DetailItem>
      ))}
    </>
  );
}
