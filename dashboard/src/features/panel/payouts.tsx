// What awaits a decision, the other open payouts, and tabs for the rest.

import { type Read, type Schemas, useList, useRead } from "@/api/panel";
import { formatAmount } from "@/lib/amount";
import { columns, frame, payouts as messages } from "@/lib/messages/panel";
import { gateways as gatewayWords } from "@/lib/messages/panel-gateways";
import { State } from "@/ui/badge";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { Moment, When } from "@/ui/when";
import { ChangeButton, ShowButton, useOperator } from "./change";
import { Gateways, hasGateways, PaymentDecisions } from "./gateways";
import { Holds } from "./holds";
import { ManualCredits } from "./manual-credits";
import { MonthExport } from "./month-export";
import { MovedFunds } from "./moved";
import { Code, DetailItem } from "./parts";
import { Payees, PayoutState } from "./payees";
import { SectionTabs } from "./section-tabs";
import { NextPayout } from "./simulation";
import { List } from "./table";
import { inWords, unbroken } from "./wording";

type Status = Read<"/status">;

export function Payouts() {
  const query = useRead("/status");
  const gateways = useRead("/gateways").data;
  const open = query.data?.open_payouts ?? [];
  const cards = (awaitsApproval: boolean) =>
    open
      .filter((payout) => payout.awaits_approval === awaitsApproval)
      .map((payout) => <Open key={payout.id} payout={payout} />);
  return (
    <>
      <PageTitle title={messages.title} />
      {cards(true)}
      {gateways && <PaymentDecisions status={gateways} />}
      <Loaded query={query} skeleton={<RowsSkeleton rows={1} />}>
        {(status) => <Pause status={status} />}
      </Loaded>
      {cards(false)}
      <SectionTabs
        label={messages.title}
        tabs={[
          { value: "history", name: messages.history, content: () => <History /> },
          { value: "next", name: messages.next, content: () => <NextPayout /> },
          { value: "holds", name: messages.holds, content: () => <Holds /> },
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
  const isPaused = status.payouts_paused_reason !== null;
  return (
    <div className="panel grid gap-3 px-5 py-3.5 max-sm:px-4">
      <div className="flex items-center justify-between gap-4">
        <div className="min-w-0">
          <State tone={isPaused ? "warn" : "good"}>
            {isPaused ? messages.paused : messages.running}
          </State>
          <p className="text-sm text-muted first-letter:uppercase">
            {isPaused ? messages.untilAllEnd : unbroken(inWords(status.payout_step ?? ""))}
          </p>
        </div>
        <ChangeButton
          path="/payouts/pause"
          {...(isPaused ? messages.addPause : messages.pause)}
          isPublic
          body={() => ({})}
        />
      </div>
      {status.pauses.map(({ id, kind, author, since_ms, reason }) => (
        <div key={id ?? 0} className="flex items-center justify-between gap-4">
          <div className="min-w-0">
            <p className="first-letter:uppercase">{unbroken(reason)}</p>
            <p className="text-sm text-muted">
              {kind === "operator" ? author : messages.pausedBy[kind]} <When at_ms={since_ms} />
            </p>
          </div>
          <ChangeButton
            path="/payouts/resume"
            {...(status.pauses.length > 1 ? messages.endPause : messages.resume)}
            kind="primary"
            body={() => ({ pause_id: id })}
          />
        </div>
      ))}
    </div>
  );
}

function Open({ payout }: { payout: Schemas["OpenPayout"] }) {
  const { id, awaits_approval, approvals, approvals_needed } = payout;
  const { name } = useOperator();
  const hasApproved = approvals.some(({ author }) => author === name);
  const sum = messages.sum(formatAmount(payout.transfer_atomic), payout.payees);
  const fee =
    payout.debit_atomic === payout.transfer_atomic
      ? messages.poolPaysFee
      : messages.minersPayFee(formatAmount(payout.debit_atomic));
  const body = () => ({ payout_id: id });
  const actions = awaits_approval ? (
    <>
      {!hasApproved && (
        <ChangeButton
          path="/payouts/approve"
          {...messages.approve(id)}
          kind="primary"
          details={({ manual_credits }) => <ManualCredits credits={manual_credits} />}
          defaultReason={frame.approved}
          body={body}
        />
      )}
      <ChangeButton
        path="/payouts/reject"
        {...messages.reject(id)}
        kind="danger"
        isPublic
        body={body}
      />
    </>
  ) : (
    payout.status === "reserved" && (
      <ChangeButton path="/payouts/release" {...messages.release(id)} body={body} />
    )
  );
  return (
    <Panel title={messages.number(id)} note={unbroken(`${sum}. ${fee}`)} actions={actions} flush>
      <div className="space-y-1 border-b border-line px-5 py-3 text-[0.92rem] max-sm:px-4">
        <MovedFunds moves={payout.moved} />
        <ManualCredits credits={payout.manual_credits} />
        <p className="flex flex-wrap gap-x-4">
          <PayoutState payout={payout} />
          {approvals_needed > 1 && (
            <span>{messages.approvals(approvals.length, approvals_needed)}</span>
          )}
          {awaits_approval && hasApproved && <span className="text-muted">{messages.another}</span>}
        </p>
        {approvals.map(({ author, reason, approved_at_ms }) => (
          <p key={author}>
            {messages.approvedBy} <b className="font-semibold">{author}</b>{" "}
            <When at_ms={approved_at_ms} />: {reason}
          </p>
        ))}
        {payout.variants.map(({ tx_hash }) => (
          <p key={tx_hash}>
            {messages.transaction} <Code>{tx_hash}</Code>
          </p>
        ))}
      </div>
      <div className="max-h-[32rem] overflow-y-auto">
        <Payees transfers={payout.transfers} moves={payout.moved} />
      </div>
    </Panel>
  );
}

function History() {
  return (
    <Panel title={messages.sent} actions={<MonthExport subject="payouts" />} flush>
      <List
        list={useList("/payouts", { limit: 10 }, (page) => page.items)}
        empty={messages.noHistory}
        keyOf={(row) => row.id}
        columns={[
          {
            name: messages.payout,
            cell: ({ id }) => (
              <ShowButton label={messages.number(id)} title={messages.number(id)}>
                <Past id={id} />
              </ShowButton>
            ),
          },
          { name: columns.state, cell: (row) => <PayoutState payout={row} /> },
          { name: messages.decision, cell: decisionOf },
          { name: messages.payees, isNumber: true, cell: (row) => row.payees },
          {
            name: messages.transfer,
            isNumber: true,
            cell: (row) =>
              row.status === "released" ? (
                messages.notSent
              ) : (
                <Amount atomic={row.transfer_atomic} />
              ),
          },
          {
            name: columns.when,
            isNumber: true,
            cell: (row) => <Moment at_ms={row.reserved_at_ms} />,
          },
        ]}
      />
    </Panel>
  );
}

/** An approval no longer counts once the payout is stopped. */
function decisionOf({
  status,
  is_rejected,
  stopped_by,
  approved_by,
}: Read<"/payouts">["items"][number]) {
  if (stopped_by)
    return messages.decidedBy(
      is_rejected ? messages.rejected : messages.states[status],
      stopped_by,
    );
  // For example, because a reversal or a hold concerned one of its recipients.
  if (status === "released") return messages.decidedBy(messages.states[status], messages.thePool);
  return approved_by ? `${messages.approvedBy} ${approved_by}` : null;
}

function Past({ id }: { id: number }) {
  const list = useList("/payouts", { before: id + 1, limit: 1, payees: 1 }, (page) => page.items);
  return (
    <Loaded query={list} skeleton={<RowsSkeleton rows={3} />}>
      {([payout]) =>
        payout && (
          <>
            <dl>
              <DetailItem name={columns.state}>
                <PayoutState payout={payout} />
              </DetailItem>
              {decisionOf(payout) && (
                <DetailItem name={messages.decision}>{decisionOf(payout)}</DetailItem>
              )}
              {payout.tx_hash && (
                <DetailItem name={messages.transaction}>
                  <Code>{payout.tx_hash}</Code>
                </DetailItem>
              )}
              {payout.release_reason && (
                <DetailItem name={columns.reason}>{payout.release_reason}</DetailItem>
              )}
            </dl>
            <div className="-mx-5">
              <Payees
                transfers={payout.transfers ?? []}
                isReturned={payout.status === "released"}
              />
            </div>
          </>
        )
      }
    </Loaded>
  );
}
