import { useQuery } from "@tanstack/react-query";
import { lazy, Suspense } from "react";
import { payoutMethodsQuery } from "@/api/account-sales";
import { useMinimumPayout } from "@/api/minimum-payout";
import { settingsQuery } from "@/api/ownership";
import { settings as messages } from "@/lib/messages";
import { preloadable } from "@/lib/preload";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { MinimumPayoutForm } from "@/ui/pool/minimum-payout";
import { MethodPanel } from "./method";

const PayoutRequest = lazy(preloadable(() => import("./request")));

/** The payout method of an owned address, where there is a choice, and its minimum payout. */
export function PayoutSettings({ address }: { address: string }) {
  const methods = useQuery(payoutMethodsQuery);
  const settings = useQuery(settingsQuery(address));
  const request = settings.data?.payout_request;
  const minimum = useMinimumPayout(address);
  return (
    <Loaded query={methods} skeleton={<span className="skeleton h-64 w-full" />}>
      {({ terms, items }) => {
        const method = items.find((item) => item.address === address);
        const hasChoice = Boolean(terms?.providers.length || method?.provider);
        return (
          <div className="grid items-start gap-5 max-sm:gap-4 md:auto-cols-fr md:grid-flow-col">
            {method && hasChoice && <MethodPanel method={method} terms={terms} />}
            <Panel title={messages.threshold.title} note={messages.threshold.text}>
              <Loaded query={settings} skeleton={<RowsSkeleton rows={3} cells={1} />}>
                {(data) => <MinimumPayoutForm {...minimum} settings={data} />}
              </Loaded>
              {request && (
                <Suspense fallback={<div className="mt-4 min-h-9" />}>
                  <PayoutRequest address={address} terms={request} />
                </Suspense>
              )}
            </Panel>
          </div>
        );
      }}
    </Loaded>
  );
}
