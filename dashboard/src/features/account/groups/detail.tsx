import { useQuery } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import { type ReactNode, useState } from "react";
import { useAction } from "@/api/action";
import {
  type AddressScope,
  deleteGroup,
  type Group,
  type GroupFigures,
  groupEarningsQuery,
  groupSeriesQuery,
  UNGROUPED,
} from "@/api/groups";
import { useIsReadOnly } from "@/api/private";
import { shortAddress } from "@/lib/address";
import { worker } from "@/lib/messages";
import { groups as messages } from "@/lib/messages/groups";
import { formatCount, formatPercent, hashrate } from "@/lib/number";
import { rejectedOf } from "@/lib/worker";
import { State, Tag } from "@/ui/badge";
import { Button } from "@/ui/button";
import { useRange } from "@/ui/chart/range";
import { Dialog } from "@/ui/dialog";
import { Form } from "@/ui/form";
import { Panel } from "@/ui/panel";
import { RatePanel } from "@/ui/pool/rate-chart";
import { StatSheet } from "@/ui/stat";
import { When } from "@/ui/when";
import { EarningsPanel } from "./earnings-panel";
import { Working } from "./filter";
import { GroupForm } from "./group-form";

/** The node sums every worker's spans, so a larger group requests longer ones. */
const FINE_CHART_WORKERS_MAX = 400;
const COARSER = { ten_minutes: "hour", hour: "day", day: "day" } as const;

/** A group's figures and history, around the list of its workers. */
export default function GroupDetail({
  group,
  within,
  children,
}: {
  group: Group;
  within: AddressScope;
  children: ReactNode;
}) {
  const { figures } = group;
  const { columns } = messages;
  const earnings = useQuery(groupEarningsQuery(group.id, within));
  const canChange = !useIsReadOnly() && group.id !== UNGROUPED;
  return (
    <>
      <div className="flex flex-wrap items-center justify-between gap-3">
        <div className="flex min-w-0 flex-wrap items-center gap-2">
          <h2 className="text-xl font-semibold [overflow-wrap:anywhere]">{group.name}</h2>
          <Prefixes group={group} />
        </div>
        {canChange && <Changes group={group} />}
      </div>
      {/* On a phone, the figures would push the workers off the first screen. */}
      <div className="flex flex-col gap-5 max-sm:flex-col-reverse max-sm:gap-4">
        <StatSheet
          stats={[
            { label: columns.rate, ...hashrate(figures.hashrate) },
            { label: columns.working, value: <Working workers={figures.workers} /> },
            { label: columns.shares, value: formatCount(figures.shares) },
            {
              label: columns.refused,
              value: formatPercent(rejectedOf(figures.shares, figures.rejects).part),
            },
            { label: columns.last, value: <When at_ms={figures.last_share_at_ms} /> },
          ]}
        />
        {children}
      </div>
      <Chart group={group} within={within} />
      <div className="grid gap-5 max-sm:gap-4 md:grid-cols-2">
        <EarningsPanel query={earnings} note={messages.earnings.note} />
        <RejectedShares figures={figures} />
      </div>
    </>
  );
}

function Prefixes({ group }: { group: Group }) {
  return group.prefixes.map(({ text, address }) => (
    <Tag key={`${address} ${text}`}>
      <span
        translate="no"
        className="whitespace-normal font-normal [overflow-wrap:anywhere]"
      >{`${address ? `${shortAddress(address)} ` : ""}${text}*`}</span>
    </Tag>
  ));
}

function Changes({ group }: { group: Group }) {
  const [open, setOpen] = useState<"edit" | "remove" | null>(null);
  const navigate = useNavigate();
  const remove = useAction(deleteGroup, {
    onDone: () => navigate({ to: ".", search: {}, replace: true }),
    refresh: ["account", "groups"],
  });
  const close = () => setOpen(null);
  return (
    <div className="flex gap-2">
      <Button onClick={() => setOpen("edit")}>{messages.form.edit}</Button>
      <Button onClick={() => setOpen("remove")}>{messages.remove.act}</Button>
      <Dialog open={open === "edit"} onClose={close} title={messages.form.edit}>
        <GroupForm group={group} onDone={close} />
      </Dialog>
      <Dialog open={open === "remove"} onClose={close} title={messages.remove.title(group.name)}>
        <Form
          action={remove}
          kind="danger"
          submit={messages.remove.act}
          onSubmit={() => remove.run(group.id)}
        >
          <p>{messages.remove.text}</p>
        </Form>
      </Dialog>
    </div>
  );
}

function Chart({ group, within }: { group: Group; within: AddressScope }) {
  const { step, length_ms } = useRange();
  const { workers, cleared } = group.figures;
  const isLarge = workers.active + workers.offline + cleared > FINE_CHART_WORKERS_MAX;
  const series = useQuery(
    groupSeriesQuery(group.id, within, isLarge ? COARSER[step] : step, length_ms),
  );
  return (
    <RatePanel
      title={messages.chart.title}
      note={series.data?.next_before_ms ? messages.chart.shortened : messages.chart.note}
      query={series}
    />
  );
}

function RejectedShares({ figures }: { figures: GroupFigures }) {
  const { title, none, reasons, advice } = worker.refused;
  const rows = Object.entries(figures.rejects).sort(([, a], [, b]) => b - a);
  return (
    <Panel title={title}>
      {rows.length === 0 && <State tone="good">{none}</State>}
      <ul className="divide-y divide-line">
        {rows.map(([reason, count]) => (
          <li key={reason} className="py-2">
            <p className="flex justify-between gap-4 font-medium">
              <span>{reasons[reason] ?? reason}</span>
              <span>{formatCount(count)}</span>
            </p>
            <p className="text-sm text-muted">{advice[reason] ?? advice.other}</p>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
