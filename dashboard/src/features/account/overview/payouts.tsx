import { useQuery } from "@tanstack/react-query";
import { accountPayoutsQuery } from "@/api/account-overview";
import { useLinks } from "@/api/links";
import type { MinerPayout } from "@/api/types";
import { formatAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { overview as words } from "@/lib/messages/overview";
import { Empty, Loaded, Panel } from "@/ui/panel";
import { Hash } from "@/ui/pool/hash";
import { PayoutState } from "@/ui/pool/payout-state";
import { When } from "@/ui/when";

/** As many as fit beside a week of earnings. */
const SHOWN_MAX = 5;

export function RecentPayouts() {
  const query = useQuery(accountPayoutsQuery);
  return (
    <Panel title={words.payouts} note={words.payoutsNote}>
      <Loaded query={query} skeleton={<span className="skeleton h-20 w-full" />}>
        {({ items }) =>
          items.length === 0 ? (
            <Empty title={words.noPayouts}>{words.noPayoutsText}</Empty>
          ) : (
            <ul className="divide-y divide-line">
              {items.slice(0, SHOWN_MAX).map((item) => (
                <Row key={item.payout.id} {...item} />
              ))}
            </ul>
          )
        }
      </Loaded>
    </Panel>
  );
}

function Row({ payout, transfer_atomic }: MinerPayout) {
  const { transaction } = useLinks();
  return (
    <li className="py-1.5">
      <div className="flex flex-wrap items-center justify-between gap-x-4">
        <span className="font-medium">
          {formatAmount(transfer_atomic, { digits: 4 })} {coin.symbol}
        </span>
        <PayoutState payout={payout} />
      </div>
      <div className="flex items-center justify-between gap-x-4 text-sm text-muted">
        <When at_ms={payout.reserved_at_ms} />
        {payout.tx_hash && (
          <Hash hash={payout.tx_hash} url={transaction(payout.tx_hash)} kind="transaction" />
        )}
      </div>
    </li>
  );
}
