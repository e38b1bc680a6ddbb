// The results of the search, in every coin: miners, accounts, bans and the audit log.

import { useQuery } from "@tanstack/react-query";
import { type ReactNode, useEffect, useState } from "react";
import { panelCoinsQuery, useList } from "@/api/panel";
import { formatAmount } from "@/lib/amount";
import type { Coin } from "@/lib/coin";
import { funds } from "@/lib/messages/funds";
import { accounts, audit, columns, search as messages, miners } from "@/lib/messages/panel";
import { bans } from "@/lib/messages/panel-miners";
import { Note } from "@/ui/form";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { When } from "@/ui/when";
import { AccountTable } from "./accounts";
import { AsOf } from "./as-of";
import { ChangeList, useChanges } from "./audit";
import { BanTable, Rejections, UnavailableNodes } from "./bans";
import { MinerLink, useUrlState } from "./parts";
import { List } from "./table";

export function Results() {
  const { q } = useUrlState();
  return (
    <>
      <PageTitle title={messages.title} />
      <Loaded query={useQuery(panelCoinsQuery)} skeleton={<RowsSkeleton rows={3} />}>
        {({ coins }) => <InCoins key={q} search={q} coins={coins} />}
      </Loaded>
    </>
  );
}

function InCoins({ search, coins }: { search: string; coins: readonly Coin[] }) {
  const [outcomes, setOutcomes] = useState<Outcomes>({});
  const all = coins.map(({ name }) => outcomes[name]);
  // One coin's address is invalid in every other.
  const isMistyped =
    all.some((one) => one?.isInvalidAddress) && all.every((one) => one?.hasMiners === false);
  return (
    <>
      {isMistyped && <Note>{messages.mistyped}</Note>}
      {coins.map((of) => (
        <InCoin key={of.name} search={search} of={of} coins={coins} report={setOutcomes} />
      ))}
      {!isMistyped && all.every((one) => one?.isEmpty) && <Note>{messages.nothing}</Note>}
    </>
  );
}

type Outcomes = Record<string, { isEmpty: boolean; hasMiners: boolean; isInvalidAddress: boolean }>;

type Props = {
  search: string;
  of: Coin;
  coins: readonly Coin[];
  report: (update: (outcomes: Outcomes) => Outcomes) => void;
};

/** Shows only the lists that have rows, are loading or have failed. */
function InCoin({ search, of, coins, report }: Props): ReactNode {
  const coinName = of.name;
  const found = useList("/search", { search }, (page) => page.items, { coinName });
  const changes = useChanges({ search, limit: 5 }, coinName);
  const { accounts: users = [], blockers, is_email_withheld } = found.first ?? {};
  const [hasMiners = true, hasChanges] = [found, changes].map(
    (list) => list.data?.length !== 0 || list.hasNextPage,
  );
  const hasBlockers = Boolean(blockers?.bans.length || blockers?.rejections.length);
  const isEmpty = !(hasMiners || hasChanges || hasBlockers || users.length || is_email_withheld);
  const isInvalidAddress = found.first?.is_invalid_address ?? false;
  useEffect(
    () => report((all) => ({ ...all, [coinName]: { isEmpty, hasMiners, isInvalidAddress } })),
    [report, coinName, isEmpty, hasMiners, isInvalidAddress],
  );
  const titled = (title: string) => (coins.length > 1 ? `${title} · ${of.display_name}` : title);
  // These two do not depend on the coin.
  const isFirst = of === coins[0];
  return (
    <>
      {isFirst && is_email_withheld && <Note>{messages.emailWithheld}</Note>}
      {isFirst && <UnavailableNodes ids={found.first?.unavailable_node_ids ?? []} />}
      {!found.isPolled && !hasMiners && !isEmpty && <AsOf query={found} />}
      {users.length > 0 && (
        <Panel title={accounts.title} flush>
          <AccountTable rows={users} />
        </Panel>
      )}
      {hasMiners && (
        <Panel title={titled(miners.title)} flush>
          <List
            list={found}
            keyOf={(row) => `${row.address} ${row.matched}`}
            columns={[
              {
                name: columns.address,
                cell: (row) => <MinerLink address={row.address} coinName={coinName} />,
              },
              { name: messages.matched, cell: (row) => row.matched },
              {
                name: funds.ready,
                isNumber: true,
                cell: (row) => `${formatAmount(row.balance_atomic, { of })} ${of.symbol}`,
              },
              {
                name: miners.lastShare,
                isNumber: true,
                cell: (row) => <When at_ms={row.last_share_ms} />,
              },
            ]}
          />
        </Panel>
      )}
      {blockers && blockers.bans.length > 0 && (
        <Panel title={titled(bans.title)} flush>
          <BanTable rows={blockers.bans} nodeId={blockers.node_id} coinName={coinName} />
        </Panel>
      )}
      {blockers && (
        <Rejections title={titled(bans.rejections)} rows={blockers.rejections} of={coinName} />
      )}
      {hasChanges && (
        <Panel title={titled(audit.title)} flush>
          <ChangeList list={changes} coinName={coinName} />
        </Panel>
      )}
    </>
  );
}
