// The miners with the highest hashrate, including those hidden from the public rankings.

import { useList } from "@/api/panel";
import { columns } from "@/lib/messages/panel";
import { topMiners as messages } from "@/lib/messages/panel-miners";
import { formatCount, formatHashrate, formatPercent } from "@/lib/number";
import { Panel } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { MinerLink } from "./parts";
import { List } from "./table";

export function TopMiners() {
  return (
    <Panel title={messages.title} flush>
      <List
        list={useList("/miners/top", { limit: 10 }, (page) => page.items)}
        empty={messages.none}
        keyOf={(row) => row.address}
        columns={[
          { name: columns.address, cell: (row) => <MinerLink address={row.address} /> },
          { name: messages.hashrate, isNumber: true, cell: (row) => formatHashrate(row.hashrate) },
          { name: messages.share, isNumber: true, cell: (row) => formatPercent(row.share_of_pool) },
          { name: messages.workers, isNumber: true, cell: (row) => formatCount(row.workers) },
          {
            name: columns.balance,
            isNumber: true,
            cell: (row) => <Amount atomic={row.balance_atomic} />,
          },
        ]}
      />
    </Panel>
  );
}
