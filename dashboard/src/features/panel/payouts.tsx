// What awaits a decision, the other open payouts, and tabs for the rest.

import { type Read, type Schemas, useList, useRead } from "@/api/panel";
import { formatAmount } from "@/lib/amount";
import { columns, frame, payouts as words } from "@/lib/messages/panel";
import { gateways as gatewayWords } from "@/lib/messages/panel-gateways";
import { State } from "@/ui/badge";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { When } from "@/ui/when";
import { ChangeButton, ShowButton, useOperator } from "./change";
import { Gateways, hasGateways, PaymentDecisions } from "./gateways";
import { Holds } from "./holds";
import { Code, Fact } from "./parts";
import { Payees, PayoutState } from "./payees";
import { SectionTabs } from "./section-tabs";
import { NextPayout } from "./simulation";
import { List } from "./table";
import { openPayoutsOf } from "./tasks";

type Status = Read<"/status">;

export function Payouts() {
  const query = useRead("/status");
  const gateways = useRead("/gateways").data;
  const open = query.data ? openPayoutsOf(query.data) : [];
  const cards = (awaitsApproval: boolean) =>
    open
      .filter((payout) => payout.awaits_approval === awaitsApproval)
      .map((payout) => <Open key={payout.id} payout={payout} />);
  return (
    <>
      <PageTitle title={words.title} />
      {cards(true)}
      {gateways && <PaymentDecisions status={gateways} />}
      <Loaded query={query} skeleton={<RowsSkeleton rows={1} />}>
        {(status) => <Pause status={status} />}
      </Loaded>
      {cards(false)}
      <SectionTabs
        label={words.title}
        tabs={[
          { value: "history", name: words.history, content: () => <History /> },
          { value: "next", name: words.next, content: () => <NextPayout /> },
          { value: "holds", name: words.holds, content: () => <Holds /> },
          ...(gateways && hasGateways(gateways)
            ? [
                {
                  value: "gateways",
                  name: gatewayWords.tab,
                  content: () => <Gateways status={gateways} />,
                },
              ]
            : []),
        ]}
      />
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

function Open({ payout }: { payout: Schemas["OpenPayout"] }) {
  const { id, awaits_approval, approvals, approvals_needed } = payout;
  const { name } = useOperator();
  const hasApproved = approvals.some(({ author }) => author === name);
  const sum = words.sum(formatAmount(payout.transfer_atomic), payout.payees);
  const fee =
    payout.debit_atomic === payout.transfer_atomic
      ? words.poolPaysFee
      : words.minersPayFee(formatAmount(payout.debit_atomic));
  const body = () => ({ payout_id: id });
  const actions = awaits_approval ? (
    <>
      {!hasApproved && (
        <ChangeButton
          path="/payouts/approve"
          {...words.approve(id, `${sum}. ${fee}`, approvals.length + 1 >= approvals_needed)}
          kind="primary"
          defaultReason={frame.approved}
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
    <Panel title={words.number(id)} note={`${sum}. ${fee}`} actions={actions} flush>
      <div className="space-y-1 border-b border-line px-5 py-3 text-[0.92rem] max-sm:px-4">
        <p className="flex flex-wrap gap-x-4">
          <PayoutState payout={payout} />
          {approvals_needed > 1 && (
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
    <Panel flush>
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
