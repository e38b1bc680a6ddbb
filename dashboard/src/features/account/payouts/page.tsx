import { useQuery } from "@tanstack/react-query";
import { useNavigate, useSearch } from "@tanstack/react-router";
import { lazy, Suspense, useState } from "react";
import { accountQuery } from "@/api/account";
import { accountIncentivesQuery } from "@/api/account-incentives";
import { useHasIncentives } from "@/api/incentives";
import { sales as messages } from "@/lib/messages/sales";
import { preloadable } from "@/lib/preload";
import { Empty, Panel } from "@/ui/panel";
import { Segmented } from "@/ui/segmented";
import { AddressChoice } from "../fees/address-choice";
import { HistoryPanel } from "./history";
import { readOnboarding } from "./onboarding";
import { Receipt } from "./receipt";
import { PayoutSettings } from "./settings";

const Fees = lazy(preloadable(() => import("../fees/view")));

/** How and when each address is paid, what it was paid, and its fees and referrals. */
export default function PayoutsPage() {
  const { sale, view } = useSearch({ strict: false });
  const navigate = useNavigate();
  const isFees = view === "fees";
  const hasFees = useHasFees() || isFees;
  const addresses = useQuery(accountQuery).data?.addresses ?? [];
  const [chosen, choose] = useState(() => readOnboarding()?.address);
  const shown =
    addresses.find(({ address }) => address === chosen) ??
    addresses.find(({ is_owned }) => is_owned) ??
    addresses[0];
  if (sale !== undefined) return <Receipt id={sale} />;
  return (
    <>
      <div className="flex flex-wrap items-end justify-between gap-3 empty:hidden">
        {hasFees && (
          <Segmented
            label={messages.views.label}
            value={isFees ? "fees" : "payouts"}
            options={[
              ["payouts", messages.views.payouts],
              ["fees", messages.views.fees],
            ]}
            onChange={(next) =>
              navigate({ to: "/account/payouts", search: next === "fees" ? { view: next } : {} })
            }
          />
        )}
        {!isFees && shown && addresses.length > 1 && (
          <AddressChoice
            label={messages.address}
            addresses={addresses.map(({ address }) => address)}
            value={shown.address}
            onChange={choose}
          />
        )}
      </div>
      {isFees ? (
        <Suspense fallback={<span className="skeleton h-96 w-full" />}>
          <Fees />
        </Suspense>
      ) : (
        <>
          {shown?.is_owned ? (
            <PayoutSettings key={shown.address} address={shown.address} />
          ) : (
            <Panel flush>
              <Empty title={messages.notOwned}>{messages.notOwnedText}</Empty>
            </Panel>
          )}
          {shown && <HistoryPanel address={shown.address} isOwned={shown.is_owned} />}
        </>
      )}
    </>
  );
}

/** Past referrals stay visible when the pool has ended its incentives. */
function useHasFees(): boolean {
  const isOn = useHasIncentives();
  const { data } = useQuery({ ...accountIncentivesQuery, enabled: !isOn });
  const hasPast = data?.referrer || data?.addresses.some(({ referral }) => referral.binding);
  return isOn || Boolean(hasPast);
}
