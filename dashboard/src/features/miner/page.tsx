import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";
import { lazy, Suspense, useEffect, useState } from "react";
import { isMissing } from "@/api/client";
import { useCoins } from "@/api/coins";
import { useLastError } from "@/api/last-error";
import { useLinks } from "@/api/links";
import { minerQuery, workersQuery } from "@/api/queries";
import { useTopic } from "@/api/stream-context";
import { addressOfUsername, checkAddress } from "@/lib/address";
import { prefixOf } from "@/lib/coin";
import { useForeignAddress } from "@/lib/foreign-address";
import { home, miner } from "@/lib/messages";
import { useIsPhone } from "@/lib/phone";
import { preloadable } from "@/lib/preload";
import { rememberAddress } from "@/lib/recent";
import { Banner } from "@/ui/banner";
import { RangeButtons } from "@/ui/chart/range";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { Tabs } from "@/ui/tabs";
import { MinerChart } from "@/widgets/miner-chart";
import { MinerSummary, useIsSummaryReady } from "@/widgets/miner-summary";
import { PoolTrouble } from "@/widgets/pool-trouble";
import { WorkerAlerts } from "@/widgets/worker-alerts";
import { DailyEarnings } from "./daily-earnings";
import { MinerHeader } from "./header";
import { UnknownMiner } from "./unknown";
import { WorkersTab } from "./workers-tab";

/** Most visits need only the workers. */
const TABS = {
  workers: WorkersTab,
  earnings: lazy(preloadable(() => import("./earnings-tab"))),
  payouts: lazy(preloadable(() => import("./payouts-tab"))),
  settings: lazy(preloadable(() => import("./settings/tab"))),
};

const route = getRouteApi("/miner/$address");

export default function MinerPage() {
  const address = addressOfUsername(route.useParams().address);
  const { prefix } = useLinks();
  const check = checkAddress(address, prefix);
  if (!check.ok) return <InvalidMiner typed={address} problem={check.problem} />;
  return <ValidMiner key={address} address={check.address} />;
}

/** An address of another of the pool's coins leads to its page there. */
function InvalidMiner({ typed, problem }: { typed: string; problem: string }) {
  const foreign = useForeignAddress(typed, useCoins());
  const elsewhere = foreign && `${prefixOf(foreign.coin.name)}/miner/${foreign.address}`;
  useEffect(() => {
    if (elsewhere) location.replace(elsewhere + location.search);
  }, [elsewhere]);
  return (
    <div className="panel">
      <Empty title={miner.invalid} isPage>
        {problem}
      </Empty>
    </div>
  );
}

function ValidMiner({ address }: { address: string }) {
  const query = useQuery(minerQuery(address));
  const error = useLastError(query);
  const { tab = "workers" } = route.useSearch();
  const workers = useInfiniteQuery({ ...workersQuery(address), enabled: tab === "workers" });
  // A later change of the tab must not hide the page.
  const [awaitsWorkers] = useState(tab === "workers");
  const offline = useInfiniteQuery(workersQuery(address, { only: "offline" }));
  const isPhone = useIsPhone();
  useTopic(`miner:${address}`);
  useEffect(() => rememberAddress(address), [address]);
  const stopped = (offline.data?.pages[0]?.items ?? []).map((worker) => ({ ...worker, address }));
  const isListComplete = offline.data !== undefined && !offline.hasNextPage;
  // The alerts and the cards appear together, so that neither moves the other.
  const isReady = useIsSummaryReady() && (workers.isFetched || !awaitsWorkers) && offline.isFetched;
  return (
    <div className="flex flex-col gap-4 max-sm:gap-3">
      <MinerHeader address={address} isKnown={query.data !== undefined} />
      {query.data === undefined && isMissing(error) ? (
        <>
          <PoolTrouble />
          <UnknownMiner address={address} />
        </>
      ) : (
        <Loaded
          query={{ ...query, data: isReady ? query.data : undefined }}
          skeleton={<span className="skeleton h-dvh w-full rounded-[10px]" />}
        >
          {(data) => (
            <>
              {data.on_hold && <Banner tone="warn">{miner.onHold}</Banner>}
              <MinerSummary
                miners={[data]}
                chart={!isPhone && <MinerChart address={address} />}
                alerts={
                  <WorkerAlerts
                    stopped={stopped}
                    count={isListComplete ? stopped.length : data.workers.offline}
                  />
                }
              />
              <Details address={address} />
              {/* On a phone, the chart would push the workers off the screen. */}
              {isPhone && tab === "workers" && (
                <Panel title={home.chart} actions={<RangeButtons />}>
                  <MinerChart address={address} />
                </Panel>
              )}
              {tab === "workers" && <DailyEarnings address={address} />}
            </>
          )}
        </Loaded>
      )}
    </div>
  );
}

function Details({ address }: { address: string }) {
  const { tab = "workers", range } = route.useSearch();
  const navigate = route.useNavigate();
  const tabs = (Object.keys(TABS) as (keyof typeof TABS)[]).map((value) => {
    const Tab = TABS[value];
    const content = () => (
      <Suspense fallback={<RowsSkeleton />}>
        <Tab address={address} />
      </Suspense>
    );
    return { value, name: miner.tabs[value], content };
  });
  const open = (next: typeof tab) =>
    navigate({
      search: { range, tab: next === "workers" ? undefined : next },
      replace: true,
      resetScroll: false,
    });
  return (
    <div id="tabs" className="scroll-mt-20">
      <Tabs label={miner.tabList} value={tab} onChange={open} tabs={tabs} />
    </div>
  );
}
