import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { lazy, Suspense } from "react";
import { addressesQuery } from "@/api/account";
import { accountWorkersQuery } from "@/api/groups";
import { useInvitation } from "@/api/invitation";
import { useAllPages } from "@/api/paging";
import { useIsReadOnly } from "@/api/private";
import { preloadable } from "@/lib/preload";
import { MinerSummary, useIsSummaryReady } from "@/widgets/miner-summary";
import { WorkerAlerts } from "@/widgets/worker-alerts";
import { AddressesPanel } from "../addresses/panels";
import { useAddresses } from "../groups/addresses";
import { AccountChart } from "./chart";
import { OtherCoins } from "./other-coins";

// Few visitors have a referral code.
const Invited = lazy(preloadable(() => import("../addresses/invited")));
// It is below the first screen.
const History = lazy(preloadable(() => import("./history")));
// It comes last, so nothing moves when it arrives.
const FollowPanel = lazy(preloadable(() => import("../addresses/follow-panel")));

/** The first page of an account: all its addresses together, and then one by one. */
export default function OverviewPage() {
  const isReadOnly = useIsReadOnly();
  const isInvited = useInvitation() !== null;
  // The account already lists its addresses, so the layout is known before their figures arrive.
  const hasAddresses = useAddresses().length > 0;
  return (
    <>
      <Suspense>{isInvited && !isReadOnly && <Invited />}</Suspense>
      <OtherCoins />
      {hasAddresses && (
        <>
          <Summary />
          <Suspense fallback={<span className="skeleton h-88 w-full rounded-[10px]" />}>
            <History />
          </Suspense>
        </>
      )}
      <AddressesPanel />
      <Suspense>{!isReadOnly && <FollowPanel />}</Suspense>
    </>
  );
}

function Summary() {
  const addresses = useQuery(addressesQuery);
  const offline = useInfiniteQuery(accountWorkersQuery({ only: "offline" }));
  const { items } = useAllPages(offline);
  if (!useIsSummaryReady() || !addresses.isFetched || !offline.isFetched) {
    return <span className="skeleton h-dvh w-full rounded-[10px]" />;
  }
  const miners = addresses.data?.items.flatMap(({ miner }) => miner ?? []) ?? [];
  if (miners.length === 0) return null;
  return (
    <MinerSummary
      miners={miners}
      chart={<AccountChart />}
      alerts={<WorkerAlerts stopped={items} count={items.length} />}
    />
  );
}
