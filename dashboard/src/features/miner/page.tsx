import { useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";
import { CircleAlert } from "lucide-react";
import { lazy, Suspense, useEffect } from "react";
import { isMissing } from "@/api/client";
import { useCoins } from "@/api/coins";
import { useHasIncentives } from "@/api/incentives";
import { useInvitation } from "@/api/invitation";
import { useLinks } from "@/api/links";
import { minerQuery } from "@/api/queries";
import { useTopic } from "@/api/stream-context";
import { checkAddress } from "@/lib/address";
import { prefixOf } from "@/lib/coin";
import { useForeignAddress } from "@/lib/foreign-address";
import { miner } from "@/lib/messages";
import { preloadable } from "@/lib/preload";
import { rememberAddress } from "@/lib/recent";
import { Empty, Failed, RowsSkeleton } from "@/ui/panel";
import { Tabs } from "@/ui/tabs";
import { MinerCards } from "./cards";
import { MinerChart } from "./chart";
import { MinerHeader } from "./header";
import { PayoutsTab } from "./payouts-tab";
import { RewardsTab } from "./rewards-tab";
import { StatementTab } from "./statement-tab";
import { UnknownMiner } from "./unknown";
import { WorkersTab } from "./workers-tab";

// Few visitors own the address they look at or have a referral code, and
// not every pool gives fees back.
const SettingsTab = lazy(preloadable(() => import("./settings/tab")));
const FeesTab = lazy(preloadable(() => import("./fees-tab")));
const Invited = lazy(preloadable(() => import("./invited")));

const route = getRouteApi("/miner/$address");

export default function MinerPage() {
  const { address } = route.useParams();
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
  const isInvited = useInvitation() !== null;
  useTopic(`miner:${address}`);
  useEffect(() => rememberAddress(address), [address]);
  if (query.data === undefined && query.error) {
    return (
      <div className="flex flex-col gap-5">
        <MinerHeader address={address} />
        {isMissing(query.error) ? (
          <UnknownMiner address={address} />
        ) : (
          <div className="panel">
            <Failed error={query.error} onRetry={query.refetch} />
          </div>
        )}
      </div>
    );
  }
  return (
    <div className="flex flex-col gap-5 max-sm:gap-4">
      <MinerHeader address={address} isKnown={query.data !== undefined} />
      {query.data?.on_hold && (
        <p className="flex items-center gap-2 rounded-lg border border-warn/40 bg-warn-soft px-4 py-3 text-warn">
          <CircleAlert size={17} aria-hidden className="shrink-0" /> {miner.onHold}
        </p>
      )}
      <Suspense>{isInvited && <Invited address={address} />}</Suspense>
      <MinerCards address={address} data={query.data} />
      <MinerChart address={address} />
      <div id="tabs" className="scroll-mt-20">
        <MinerTabs address={address} />
      </div>
    </div>
  );
}

function MinerTabs({ address }: { address: string }) {
  const { tab = "workers", ...rest } = route.useSearch();
  const navigate = route.useNavigate();
  // Without incentives, the statement still leads to what was credited earlier.
  const hasFees = useHasIncentives() || tab === "fees";
  return (
    <Tabs
      label={miner.tabList}
      value={tab}
      onChange={(next) =>
        navigate({
          search: next === "workers" ? rest : { ...rest, tab: next },
          replace: true,
          resetScroll: false,
        })
      }
      tabs={[
        {
          value: "workers",
          name: miner.tabs.workers,
          content: () => <WorkersTab address={address} />,
        },
        {
          value: "rewards",
          name: miner.tabs.rewards,
          content: () => <RewardsTab address={address} />,
        },
        {
          value: "payouts",
          name: miner.tabs.payouts,
          content: () => <PayoutsTab address={address} />,
        },
        {
          value: "statement",
          name: miner.tabs.statement,
          content: () => <StatementTab address={address} />,
        },
        {
          value: "fees",
          name: miner.tabs.fees,
          isHidden: !hasFees,
          content: () => (
            <Suspense fallback={<RowsSkeleton rows={5} />}>
              <FeesTab address={address} />
            </Suspense>
          ),
        },
        {
          value: "settings",
          name: miner.tabs.settings,
          content: () => (
            <Suspense fallback={<RowsSkeleton rows={5} />}>
              <SettingsTab address={address} />
            </Suspense>
          ),
        },
      ]}
    />
  );
}
