import { useQueries, useQuery } from "@tanstack/react-query";
import { addressesQuery } from "@/api/account";
import { accountPayoutsQuery, recentSalesQuery } from "@/api/account-overview";
import { useLinks } from "@/api/links";
import { overview as messages } from "@/lib/messages/overview";
import { Empty, Failed, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { mergePayouts, PayoutRows } from "@/ui/pool/payout-history";

/** As many as fit beside the earnings. */
const SHOWN_MAX = 5;

/** The latest payouts of all addresses, on chain and through gateways. */
export function RecentPayouts() {
  const query = useQuery(accountPayoutsQuery);
  const { transaction } = useLinks();
  const sellers = (useQuery(addressesQuery).data?.items ?? []).filter(({ miner }) =>
    [miner?.sold_atomic, miner?.selling_atomic].some(Number),
  );
  const sales = useQueries({
    queries: sellers.map(({ address }) => recentSalesQuery(address, SHOWN_MAX)),
  });
  const failed = sales.find(({ isLoadingError }) => isLoadingError);
  const skeleton = <RowsSkeleton rows={SHOWN_MAX} cells={1} />;
  return (
    <Panel title={messages.payouts} flush>
      <Loaded query={query} skeleton={skeleton}>
        {({ items }) => {
          if (failed) return <Failed error={failed.error} onRetry={failed.refetch} />;
          if (sales.some(({ isPending }) => isPending)) return skeleton;
          const sold = sales.flatMap(({ data }) => data?.items ?? []);
          const rows = mergePayouts(items, sold).slice(0, SHOWN_MAX);
          if (rows.length === 0)
            return <Empty title={messages.noPayouts}>{messages.noPayoutsText}</Empty>;
          return <PayoutRows rows={rows} explorer={transaction} />;
        }}
      </Loaded>
    </Panel>
  );
}
