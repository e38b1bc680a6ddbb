// The open payouts and what operators decide about each, and the earlier ones.

import { lazy, Suspense } from "react";
import { type Read, type Schemas, useList, useRead } from "@/api/panel";
import { formatAmount } from "@/lib/amount";
import { columns, payouts as words } from "@/lib/messages/panel";
import { State } from "@/ui/badge";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { When } from "@/ui/when";
import { ChangeButton, ShowButton, useOperator } from "./change";
import { Holds } from "./holds";
import { Amount, Code, Fact } from "./parts";
import { Payees, PayoutState } from "./payees";
import { NextPayout } from "./simulation";
import { List } from "./table";

const Gateways = lazy(async () => ({ default: (await import("./gateways")).Gateways }));

type Status = Read<"/status">;

export function Payouts() {
  return (
    <>
      <PageTitle title={words.title} />
      <Loaded query={useRead("/status")} skeleton={<RowsSkeleton rows={3} />}>
        {(status) => (
          <>
            <Pause status={status} />
            {openPayoutsOf(status).map((payout) => (
              <Open key={payout.id} payout={payout} />
            ))}
          </>
        )}
      </Loaded>
      <NextPayout />
      <Holds />
      <History />
      <Suspense>
        <Gateways />
      </Suspense>
    </>
  );
}

function Pause({ status }: { status: Status }) {
  const reason = status.payouts_paused_reason;
  return (
    <div className="panel flex items-center justify-between gap-4 px-5 py-3.5 max-sm:px-4">
      <div className="min-w-0">
        <State tone={reason === null ? "good" : "warn"}>
          {reason === null ? words.running : words.paused}
        </State>
        <p className="text-sm text-muted first-letter:uppercase">{reason ?? status.payout_step}</p>
      </div>
      {reason === null ? (
        <ChangeButton path="/payouts/pause" {...words.pause} isPublic body={() => ({})} />
      ) : (
        <ChangeButton path="/payouts/resume" {...words.resume} kind="primary" body={() => ({})} />
      )}
    </div>
  );
}

/** Behind a load balancer, a node of an earlier release can respond. It has no list. */
function openPayoutsOf(status: Status): Schemas["OpenPayout"][] {
  const { open_payouts, open_payout, approvals, approvals_needed } = status;
  return open_payouts ?? (open_payout ? [{ ...open_payout, approvals, approvals_needed }] : []);
}

function Open({ payout }: { payout: Schemas["OpenPayout"] }) {
  const { id, awaits_approval, approvals, approvals_needed } = payout;
  const { name } = useOperator();
  const hasApproved = approvals.some(({ author }) => author === name);
  const sum = words.sum(formatAmount(payout.transfer_atomic), payout.payees);
  const body = () => ({ payout_id: id });
  const actions = awaits_approval ? (
    <>
      {!hasApproved && (
        <ChangeButton
          path="/payouts/approve"
          {...words.approve(id, sum, approvals.length + 1 >= approvals_needed)}
          kind="primary"
          body={body}
        />
      )}
      <ChangeButton
        path="/payouts/reject"
        {...words.reject(id)}
        kind="danger"
        isPublic
        body={body}
      />
    </>
  ) : (
    payout.status === "reserved" && (
      <ChangeButton path="/payouts/release" {...words.release(id)} isPublic body={body} />
    )
  );
  return (
    <Panel title={words.number(id)} note={sum} actions={actions} flush>
      <div className="space-y-1 border-b border-line px-5 py-3 text-[0.92rem] max-sm:px-4">
        <p className="flex flex-wrap gap-x-4">
          <PayoutState payout={payout} />
          {approvals_needed > 0 && (
            <span>{words.approvals(approvals.length, approvals_needed)}</span>
          )}
          {awaits_approval && hasApproved && <span className="text-muted">{words.another}</span>}
        </p>
        {approvals.map(({ author, reason, approved_at_ms }) => (
          <p key={author}>
            {words.approvedBy} <b className="font-semibold">{author}</b>{" "}
            <When at_ms={approved_at_ms} />: {reason}
          </p>
        ))}
        {payout.variants.map(({ tx_hash }) => (
          <p key={tx_hash}>
            {words.transaction} <Code>{tx_hash}</Code>
          </p>
        ))}
      </div>
      <div className="max-h-[32rem] overflow-y-auto">
        <Payees transfers={payout.transfers} />
      </div>
    </Panel>
  );
}

function History() {
  return (
    <Panel title={words.history} flush>
      <List
        list={useList("/payouts", { limit: 10 }, (page) => page.items)}
        empty={words.noHistory}
        keyOf={(row) => row.id}
        columns={[
          {
            name: words.payout,
            cell: ({ id }) => (
              <ShowButton label={words.number(id)} title={words.number(id)}>
                <Past id={id} />
              </ShowButton>
            ),
          },
          { name: columns.state, cell: (row) => <PayoutState payout={row} /> },
          { name: words.approvedBy, cell: (row) => row.approved_by },
          { name: words.payees, isNumber: true, cell: (row) => row.payees },
          {
            name: words.transfer,
            isNumber: true,
            cell: (row) => <Amount atomic={row.transfer_atomic} />,
          },
          {
            name: columns.when,
            isNumber: true,
            cell: (row) => <When at_ms={row.reserved_at_ms} />,
          },
        ]}
      />
    </Panel>
  );
}

function Past({ id }: { id: number }) {
  const list = useList("/payouts", { before: id + 1, limit: 1, payees: 1 }, (page) => page.items);
  return (
    <Loaded query={list} skeleton={<RowsSkeleton rows={3} />}>
      {([payout]) =>
        payout && (
          <>
            <dl>
              <Fact name={columns.state}>
                <PayoutState payout={payout} />
              </Fact>
              {payout.tx_hash && (
                <Fact name={words.transaction}>
                  <Code>{payout.tx_hash}</Code>
                </Fact>
              )}
              {payout.release_reason && <Fact name={columns.reason}>{payout.release_reason}</Fact>}
            </dl>
            <div className="-mx-5">
              <Payees transfers={payout.transfers ?? []} />
            </div>
          </>
        )
      }
    </Loaded>
  );
}
