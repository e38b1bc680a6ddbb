import { useQuery } from "@tanstack/react-query";
import { lazy, Suspense } from "react";
import { addressesQuery } from "@/api/account";
import { accountEarningsQuery } from "@/api/account-overview";
import { useInvitation } from "@/api/invitation";
import { useIsReadOnly } from "@/api/private";
import { overview as messages } from "@/lib/messages/overview";
import { preloadable } from "@/lib/preload";
import { AddressesPanel } from "../addresses/panels";
import { useAddresses } from "../groups/addresses";
import { EarningsPanel } from "../groups/earnings-panel";
import { AccountChart } from "./chart";
import { OtherCoins } from "./other-coins";
import { RecentPayouts } from "./payouts";
import { Totals } from "./totals";

// Few visitors have a referral code.
const Invited = lazy(preloadable(() => import("../addresses/invited")));
// It comes last, so nothing moves when it arrives.
const FollowPanel = lazy(preloadable(() => import("../addresses/follow-panel")));

/** The first page of an account: all its addresses together, and then one by one. */
export default function OverviewPage() {
  const query = useQuery(addressesQuery);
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
          {!query.isLoadingError && <Totals items={query.data?.items} />}
          <AccountChart />
          <div className="grid gap-5 max-sm:gap-4 lg:grid-cols-[2fr_3fr]">
            <Earnings />
            <RecentPayouts />
          </div>
        </>
      )}
      <AddressesPanel />
      <Suspense>{!isReadOnly && <FollowPanel />}</Suspense>
    </>
  );
}

function Earnings() {
  return <EarningsPanel query={useQuery(accountEarningsQuery)} note={messages.earningsNote} />;
}
