// What a miner sees on the site, from the site's own components and the public API.

import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import type { MouseEvent, ReactNode } from "react";
import { useLinks } from "@/api/links";
import { minerSalesQuery } from "@/api/miner";
import { minerPayoutsQuery, minerQuery } from "@/api/queries";
import { useTopic } from "@/api/stream-context";
import { miner as site } from "@/lib/messages";
import { Banner } from "@/ui/banner";
import { Empty, Loaded } from "@/ui/panel";
import { PayoutHistory } from "@/ui/pool/payout-history";
import { MinerChart } from "@/widgets/miner-chart";
import { MinerSummary } from "@/widgets/miner-summary";
import { StatementTab } from "@/widgets/statement-tab";
import { useOperator } from "./change";
import { SectionTabs } from "./section-tabs";

export function Summary({ address }: { address: string }) {
  const query = useQuery(minerQuery(address));
  useTopic(`miner:${address}`);
  useTopic("blocks,nodes,pool");
  return (
    <SiteLinks>
      <Loaded query={query} skeleton={<span className="skeleton h-96 w-full rounded-[10px]" />}>
        {(miner) => (
          <>
            {miner.on_hold && <Banner tone="warn">{site.onHold}</Banner>}
            <MinerSummary miners={[miner]} alerts={null} chart={<MinerChart address={address} />} />
          </>
        )}
      </Loaded>
    </SiteLinks>
  );
}

export function Histories({ address }: { address: string }) {
  return (
    <SiteLinks>
      <SectionTabs
        label={site.tabList}
        tabs={[
          { value: "payouts", name: site.tabs.payouts, content: () => <Paid address={address} /> },
          {
            value: "statement",
            name: site.views.statement,
            content: () => (
              <div className="pt-3">
                <StatementTab address={address} />
              </div>
            ),
          },
        ]}
      />
    </SiteLinks>
  );
}

function Paid({ address }: { address: string }) {
  return (
    <PayoutHistory
      payouts={useInfiniteQuery(minerPayoutsQuery(address))}
      sales={useInfiniteQuery(minerSalesQuery(address))}
      explorer={useLinks().transaction}
      empty={<Empty title={site.payouts.empty} />}
    />
  );
}

/** Opens the components' links to other pages on the site, since this listener has only the panel. */
function SiteLinks({ children }: { children: ReactNode }) {
  const { site_url } = useOperator();
  const redirect = (event: MouseEvent) => {
    const link = (event.target as Element).closest("a");
    if (link?.origin !== location.origin || link.hasAttribute("download")) return;
    event.preventDefault();
    if (site_url) open(site_url + link.pathname + link.search + link.hash, "_blank", "noopener");
  };
  return (
    <div className="flex flex-col gap-4 max-sm:gap-3" onClickCapture={redirect}>
      {children}
    </div>
  );
}
