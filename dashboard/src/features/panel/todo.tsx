// What needs an operator in any coin, most severe first.

import { useQueries } from "@tanstack/react-query";
import { type Read, readQuery, useRead } from "@/api/panel";
import type { Coin } from "@/lib/coin";
import { todo as messages } from "@/lib/messages/panel-overview";
import { State, Tag } from "@/ui/badge";
import { buttonClass } from "@/ui/button";
import { Disclosure } from "@/ui/disclosure";
import { Panel } from "@/ui/panel";
import { ShowButton, useOperator } from "./change";
import { SectionLink } from "./parts";
import { inline, Runbook } from "./runbook";
import {
  accountTasks,
  findingTasks,
  operatorTasks,
  paymentTasks,
  payoutTasks,
  type Task,
} from "./tasks";

const TONES = { critical: "bad", warning: "warn", info: "none" } as const;
const ROW = "px-5 py-3 max-sm:px-4";

export function Todo({ coins }: { coins: readonly Coin[] }) {
  const operator = useOperator();
  const health = useRead("/health");
  const payouts = useQueries({
    queries: coins.map((of) => ({
      ...readQuery("/status", { coinName: of.name }),
      select: (status: Read<"/status">) => payoutTasks(of, status),
    })),
  });
  const payments = useQueries({
    queries: coins.map((of) => ({
      ...readQuery("/gateways", { coinName: of.name }),
      select: (status: Read<"/gateways">) => paymentTasks(of, status),
    })),
  });
  const accounts = useRead("/users", { query: { pending: 1 } });
  const queries = [health, accounts, ...payouts, ...payments];
  const isStale = queries.some((query) => query.isError || query.failureCount > 0);
  const isLoading = queries.some((query) => query.isPending);
  const tasks = [
    ...[...payouts, ...payments].flatMap((query) => query.data ?? []),
    ...(health.data ? findingTasks(health.data) : []),
    ...(accounts.data ? accountTasks(accounts.data) : []),
    ...operatorTasks(operator),
  ];
  const sorted = Object.keys(TONES).flatMap((is) => tasks.filter((task) => task.severity === is));
  return (
    <Panel title={messages.title} flush>
      <ol className="divide-y divide-line">
        {isStale && (
          <li className={ROW}>
            <State tone="warn">{messages.unknown}</State>
            <p className="text-sm text-muted">{messages.unknownText}</p>
          </li>
        )}
        {sorted.map((task) => (
          <Row
            key={task.key}
            task={task}
            of={coins.length > 1 ? coins.find(({ name }) => name === task.coinName) : undefined}
          />
        ))}
        {!isStale && tasks.length === 0 && (
          <li className={ROW} aria-busy={isLoading}>
            {isLoading ? (
              <span className="skeleton my-1 h-4 w-64" />
            ) : (
              <State tone="good">{messages.none}</State>
            )}
          </li>
        )}
      </ol>
    </Panel>
  );
}

function Row({ task, of }: { task: Task; of: Coin | undefined }) {
  const { severity, title, detail, runbook, coinName, target } = task;
  return (
    <li className="flex flex-wrap items-start gap-x-3 px-5 py-1.5 max-sm:px-4">
      <State tone={TONES[severity]} className="min-h-10">
        <span className="sr-only">{messages.severities[severity]}</span>
      </State>
      <div className="flex min-w-0 flex-1 basis-3/4 flex-wrap items-center gap-x-4 sm:basis-0">
        <p className="py-2 first-letter:uppercase">
          {inline(title)} {of && <Tag>{of.display_name}</Tag>}
        </p>
        {detail && (
          <Disclosure title={messages.details} className="open:basis-full open:pb-2">
            <p className="text-sm text-muted [overflow-wrap:anywhere]">{inline(detail)}</p>
          </Disclosure>
        )}
      </div>
      <div className="ml-auto flex min-h-10 items-center gap-4 text-sm empty:hidden">
        {runbook && (
          <ShowButton label={messages.runbook} title={runbook}>
            <Runbook name={runbook} />
          </ShowButton>
        )}
        {target &&
          ("href" in target ? (
            <a href={target.href} className={buttonClass()}>
              {target.label}
            </a>
          ) : (
            <SectionLink
              {...target}
              coinName={coinName}
              className={buttonClass(severity === "info" ? "plain" : "primary")}
            >
              {messages.review}
            </SectionLink>
          ))}
      </div>
    </li>
  );
}
