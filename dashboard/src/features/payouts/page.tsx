import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { useClosure } from "@/api/coins";
import { useLinks } from "@/api/links";
import { payoutsQuery, poolQuery } from "@/api/queries";
import { formatAmount } from "@/lib/amount";
import { payouts } from "@/lib/messages";
import { Banner } from "@/ui/banner";
import { LoadMore } from "@/ui/load-more";
import { PageTitle } from "@/ui/page-title";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { PoolTrouble, useTrouble } from "@/widgets/pool-trouble";
import { Schedule, Totals } from "./schedule";
import { PayoutsTable } from "./table";

export default function PayoutsPage() {
  const pool = useQuery(poolQuery);
  const query = useInfiniteQuery(payoutsQuery);
  const { delayed, trouble } = useTrouble();
  const closure = useClosure();
  const isIdle = closure?.is_finished || delayed.includes("wallet") || trouble === "cutOff";
  const links = useLinks();
  const paused = pool.data?.payouts.paused_reason;
  const minimum = formatAmount(pool.data?.settings?.payout_threshold_atomic);
  return (
    <div className="flex flex-col gap-5 max-sm:gap-4">
      <PageTitle title={payouts.title} />
      <PoolTrouble usesReserve={false} />
      {paused && <Banner tone="warn">{payouts.schedule.paused(paused)}</Banner>}
      <Schedule pool={pool.data} isIdle={isIdle} />
      <Panel title={payouts.history} note={<Totals pool={pool.data} />} flush>
        <Loaded query={query} skeleton={<RowsSkeleton rows={6} cells={2} />}>
          {({ pages }) => {
            const items = pages.flatMap((page) => page.items);
            if (items.length === 0) {
              return (
                <Empty title={payouts.empty.title}>{!closure && payouts.empty.text(minimum)}</Empty>
              );
            }
            return (
              <>
                <PayoutsTable
                  items={items}
                  explorer={links.transaction}
                  top={pool.data?.node.template}
                />
                <LoadMore query={query} />
              </>
            );
          }}
        </Loaded>
      </Panel>
    </div>
  );
}
