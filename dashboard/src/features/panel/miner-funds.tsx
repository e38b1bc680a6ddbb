// A miner's funds under the site's names, its next payout and its recent ones.

import type { Schemas } from "@/api/panel";
import { prefixOf } from "@/lib/coin";
import { funds as names } from "@/lib/messages/funds";
import { columns, miners } from "@/lib/messages/panel";
import { minerFunds as messages } from "@/lib/messages/panel-miners";
import { formatAbsolute } from "@/lib/time";
import { buttonClass } from "@/ui/button";
import { Panel } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { useOperator } from "./change";
import { Code, DetailItem } from "./parts";
import { PayoutState } from "./payees";
import { Table } from "./table";

type Funds = Schemas["MinerFunds"];

export function MinerFunds(props: { address: string; funds: Funds; debt: bigint }) {
  const { address, funds, debt } = props;
  const { site_url } = useOperator();
  const figures = [
    [names.confirming, funds.confirming_atomic],
    [names.ready, funds.ready_atomic],
    [names.sending, funds.sending_atomic],
    [names.paid, funds.total_paid_atomic],
  ] as const;
  const link = site_url && (
    <a href={`${site_url}${prefixOf()}/miner/${address}`} className={buttonClass()}>
      {messages.publicPage}
    </a>
  );
  return (
    <Panel title={messages.title} actions={link}>
      <p className="mb-2 [overflow-wrap:anywhere]">{funds.next_payout.text}</p>
      <dl>
        {figures.map(([name, atomic]) => (
          <DetailItem key={name} name={name}>
            <Amount atomic={atomic} />
          </DetailItem>
        ))}
        {debt > 0n && (
          <DetailItem name={miners.debt}>
            <Amount atomic={debt} />
          </DetailItem>
        )}
      </dl>
    </Panel>
  );
}

export function RecentPayouts({ funds }: { funds: Funds }) {
  return (
    <Panel title={messages.recent} flush>
      <Table
        rows={funds.recent_payouts}
        empty={messages.none}
        keyOf={({ payout }) => payout.id}
        columns={[
          {
            name: messages.date,
            cell: ({ payout }) => formatAbsolute(payout.confirmed_at_ms ?? payout.reserved_at_ms),
          },
          { name: columns.state, cell: ({ payout }) => <PayoutState payout={payout} /> },
          {
            name: messages.transaction,
            cell: ({ payout }) => payout.tx_hash && <Code>{payout.tx_hash}</Code>,
          },
          {
            name: columns.amount,
            isNumber: true,
            cell: (row) => <Amount atomic={row.transfer_atomic} />,
          },
        ]}
      />
    </Panel>
  );
}
