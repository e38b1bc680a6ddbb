// What needs attention, worst first, and each node.

import { Link } from "@tanstack/react-router";
import { type Schemas, useRead } from "@/api/panel";
import { prefixOf, coin as shownCoin } from "@/lib/coin";
import { frame, health as words } from "@/lib/messages/panel";
import { links } from "@/lib/messages/panel-finance";
import { formatCount, formatHashrate } from "@/lib/number";
import { State } from "@/ui/badge";
import { Warning } from "@/ui/form";
import { PageTitle } from "@/ui/page-title";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { Since, When } from "@/ui/when";
import { ShowButton, useOperator } from "./change";
import { Amount, Fact } from "./parts";
import { inline, Runbook } from "./runbook";

const TONES = { critical: "bad", warning: "warn", info: "none" } as const;
const ROLE_TONES = {
  leader: "good",
  follower: "good",
  candidate: "warn",
  learner: "busy",
  stopped: "bad",
  unreachable: "bad",
} as const;

export function Health() {
  const { has_second_factor, site_url } = useOperator();
  const query = useRead("/health");
  const isStale = query.isError || query.failureCount > 0;
  return (
    <>
      <PageTitle title={words.title} />
      <Loaded query={query} skeleton={<RowsSkeleton />}>
        {({ findings, cluster }) => (
          <>
            {isStale && (
              <Panel flush>
                <Empty title={<State tone="warn">{words.unknown}</State>}>
                  {words.unknownText}
                </Empty>
              </Panel>
            )}
            {(!isStale || findings.length > 0) && <Findings findings={findings} />}
            {!has_second_factor && (
              <Warning>
                {frame.noSecondFactor}{" "}
                {site_url && (
                  <a href={`${site_url}/account/security`} className="link underline">
                    {links.security}
                  </a>
                )}
              </Warning>
            )}
            <div className="grid grid-cols-[repeat(auto-fit,minmax(min(19rem,100%),1fr))] gap-4">
              {cluster.nodes.map((node) => (
                <Node key={node.id} node={node} isHere={node.id === cluster.node_id} />
              ))}
            </div>
          </>
        )}
      </Loaded>
    </>
  );
}

function Findings({ findings }: { findings: Schemas["HealthFinding"][] }) {
  if (findings.length === 0) {
    return (
      <Panel flush>
        <Empty title={<State tone="good">{words.allWell}</State>}>{words.allWellText}</Empty>
      </Panel>
    );
  }
  return (
    <Panel title={words.findings} flush>
      <ol className="divide-y divide-line">
        {findings.map(({ key, severity, node_id, summary, runbook, coin }) => (
          <li
            key={key}
            className="flex flex-wrap items-center justify-between gap-x-4 gap-y-1 px-5 py-3 max-sm:px-4"
          >
            <State tone={TONES[severity]} className="w-24">
              {words.severities[severity]}
            </State>
            <p className="min-w-0 flex-1 first-letter:uppercase max-sm:order-last max-sm:basis-full">
              {node_id !== null && <b className="font-semibold">{words.node(node_id)}: </b>}
              {inline(summary)}
            </p>
            {runbook === "ApprovalWanted" && <PayoutsLink coinName={coin} />}
            {runbook && (
              <ShowButton label={words.runbook} title={runbook}>
                <Runbook name={runbook} />
              </ShowButton>
            )}
          </li>
        ))}
      </ol>
    </Panel>
  );
}

/** The findings cover all coins, so the payout can be another coin's. */
function PayoutsLink({ coinName }: { coinName: string | null | undefined }) {
  return coinName && coinName !== shownCoin.name ? (
    <a href={`${prefixOf(coinName)}/panel/payouts`} className="link min-h-7">
      {links.payouts}
    </a>
  ) : (
    <Link to="/panel/$section" params={{ section: "payouts" }} className="link min-h-7">
      {links.payouts}
    </Link>
  );
}

function Node({ node, isHere }: { node: Schemas["ClusterNode"]; isHere: boolean }) {
  const note = [node.public?.name, node.address, isHere && words.answers]
    .filter(Boolean)
    .join(" · ");
  return (
    <Panel
      title={words.node(node.id)}
      actions={<State tone={ROLE_TONES[node.role]}>{words.roles[node.role]}</State>}
    >
      <p className="-mt-2 mb-2 text-sm text-muted">{note}</p>
      {node.reachable ? (
        <dl>
          <Fact name={words.version}>
            {node.version}
            {node.revision ? ` (${node.revision})` : ""}
          </Fact>
          <Fact name={words.uptime}>
            <Since at_ms={node.started_at_ms} />
          </Fact>
          <Fact name={words.lag}>{formatCount(node.lag)}</Fact>
          <Fact name={words.miners}>{formatCount(node.connections)}</Fact>
          <Fact name={words.hashrate}>{formatHashrate(node.hashrate)}</Fact>
          {node.vitals && <Vitals {...node.vitals} />}
        </dl>
      ) : (
        <p className="text-sm">{node.errors.join("; ")}</p>
      )}
    </Panel>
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
      {gauges.wallet_atomic && (
        <Fact name={words.wallet}>
          <Amount atomic={gauges.wallet_atomic} />
        </Fact>
      )}
    </>
  );
}
