// What needs an operator in any coin, most severe first, and the setup advice folded below it.

import { useQueries } from "@tanstack/react-query";
import { type Read, readQuery, useRead } from "@/api/panel";
import type { Coin } from "@/lib/coin";
import { todo as messages, secondFactor } from "@/lib/messages/panel-overview";
import { State, Tag } from "@/ui/badge";
import { buttonClass } from "@/ui/button";
import { CopyButton, CopyLine } from "@/ui/copy";
import { Disclosure } from "@/ui/disclosure";
import { Panel } from "@/ui/panel";
import { ShowButton, useOperator } from "./change";
import { SectionLink } from "./parts";
import { inline, RunbookButton } from "./runbook";
import {
  accountTasks,
  findingTasks,
  moveTasks,
  operatorTasks,
  paymentTasks,
  payoutTasks,
  type Steps,
  setupTasks,
  type Task,
} from "./tasks";

const TONES = { critical: "bad", warning: "warn", info: "none" } as const;
/** The findings that say what a new pool lacks, rather than what has failed. */
const SETUP_FINDINGS = ["no_channel"];
const ROW = "px-5 py-3 max-sm:px-4";

export function Todo({ coins }: { coins: readonly Coin[] }) {
  const operator = useOperator();
  const health = useRead("/health");
  const payouts = useQueries({
    queries: coins.map((of) => ({
      ...readQuery("/status", { coinName: of.name }),
      select: (status: Read<"/status">) => [...payoutTasks(of, status), ...moveTasks(of, status)],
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
  const own = operatorTasks(operator);
  const setup = health.data ? setupTasks(health.data) : [];
  const all = [
    ...[...payouts, ...payments].flatMap((query) => query.data ?? []),
    ...(health.data ? findingTasks(health.data) : []),
    ...(accounts.data ? accountTasks(accounts.data) : []),
    ...own,
    ...setup,
  ];
  // An operator who cannot make changes must fix that first.
  const isBlocked = operator.blocked_by_second_factor.length > 0;
  const isAdvice = (task: Task) =>
    setup.includes(task) ||
    SETUP_FINDINGS.includes(task.key) ||
    (own.includes(task) && !(isBlocked && task.severity !== "info"));
  const sorted = Object.keys(TONES).flatMap((is) => all.filter((task) => task.severity === is));
  const advice = sorted.filter(isAdvice);
  const tasks = sorted.filter((task) => !isAdvice(task));
  const rowOf = (task: Task) => (
    <Row
      key={task.key}
      task={task}
      of={coins.length > 1 ? coins.find(({ name }) => name === task.coinName) : undefined}
    />
  );
  return (
    <Panel title={messages.title} flush>
      <ol className="divide-y divide-line">
        {isStale && (
          <li className={ROW}>
            <State tone="warn">{messages.unknown}</State>
            <p className="text-sm text-muted">{messages.unknownText}</p>
          </li>
        )}
        {tasks.map(rowOf)}
        {!isStale && tasks.length === 0 && (
          <li className={ROW} aria-busy={isLoading}>
            {isLoading ? (
              <span className="skeleton my-1 h-4 w-64" />
            ) : (
              <State tone="good">
                {advice.length > 0 ? messages.nothingUrgent : messages.none}
              </State>
            )}
          </li>
        )}
      </ol>
      {advice.length > 0 && (
        <Disclosure
          title={messages.advice(advice.length)}
          className="border-t border-line py-1 [&>summary]:px-5 max-sm:[&>summary]:px-4"
        >
          <ol className="divide-y divide-line">{advice.map(rowOf)}</ol>
        </Disclosure>
      )}
    </Panel>
  );
}

function Row({ task, of }: { task: Task; of: Coin | undefined }) {
  const { severity, title, remedy, command, steps, detail, runbook, coinName, target } = task;
  return (
    <li className="flex flex-wrap items-start gap-x-3 px-5 py-1.5 max-sm:px-4">
      <State tone={TONES[severity]} className="min-h-10">
        <span className="sr-only">{messages.severities[severity]}</span>
      </State>
      <div className="flex min-w-0 flex-1 basis-3/4 flex-wrap items-center gap-x-4 sm:basis-0">
        <p className="py-2 first-letter:uppercase">
          {inline(title)} {of && <Tag>{of.display_name}</Tag>}
        </p>
        {remedy && <p className="-mt-1.5 basis-full pb-2 text-sm text-muted">{remedy}</p>}
        {command && (
          <div className="min-w-0 basis-full pb-2">
            <CopyLine text={command} label={secondFactor.copy} wrap />
          </div>
        )}
        {detail && (
          <Disclosure title={messages.details} className="open:basis-full open:pb-2">
            <p className="text-sm text-muted [overflow-wrap:anywhere]">{inline(detail)}</p>
          </Disclosure>
        )}
      </div>
      <div className="ml-auto flex min-h-10 items-center gap-4 text-sm empty:hidden">
        {runbook && <RunbookButton name={runbook} label={messages.runbook} />}
        {steps && (
          <ShowButton label={messages.showSteps} title={steps.title}>
            <ConfigurationSteps {...steps} />
          </ShowButton>
        )}
        {target &&
          ("href" in target ? (
            <a href={target.href} className={buttonClass()}>
              {target.label}
            </a>
          ) : (
            <SectionLink
              section={target.section}
              tab={target.tab}
              coinName={coinName}
              className={buttonClass(severity === "info" ? "plain" : "primary")}
            >
              {target.label ?? messages.review}
            </SectionLink>
          ))}
      </div>
    </li>
  );
}

function ConfigurationSteps({ text, keys, topic }: Steps) {
  return (
    <div className="flex flex-col gap-3">
      <p>{inline(text)}</p>
      <div className="flex items-start gap-2 rounded-lg border border-line bg-raised p-1.5 pl-3">
        <pre
          translate="no"
          className="min-w-0 flex-1 whitespace-pre-wrap py-1 font-mono text-[0.84rem] [overflow-wrap:anywhere]"
        >
          {keys}
        </pre>
        <CopyButton text={keys} label={messages.copyKeys} />
      </div>
      <p className="text-sm text-muted">{inline(messages.manual(topic))}</p>
    </div>
  );
}
