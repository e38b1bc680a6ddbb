import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { useBranding } from "@/api/branding";
import { useCoins } from "@/api/coins";
import { currentBase, isOriginUp } from "@/api/nodes";
import { serviceQuery } from "@/api/service";
import { useStore } from "@/api/store";
import type { Coin } from "@/lib/coin";
import { navigation } from "@/lib/messages";
import { CoinSwitch } from "@/ui/coins";
import { Logo } from "@/ui/logo";
import { ThemeButton } from "@/ui/theme-button";
import { ClusterPill } from "./cluster-pill";
import { LiveChip } from "./live-chip";
import { usePages } from "./pages";

export function Header() {
  const pages = usePages();
  const { name, logo_path } = useBranding();
  const { data: service, isFetched } = useQuery(serviceQuery);
  const coins = useCoins();
  // "Log in" would push the switch aside if it came later.
  const hasSwitch = coins.length > 1 && isFetched;
  return (
    <header className="sticky top-0 z-40 border-b border-line bg-surface/95 backdrop-blur-sm">
      <div className="mx-auto flex h-14 max-w-[74rem] items-center gap-2 px-6 max-sm:px-3.5">
        <Link
          to="/"
          className="flex min-w-0 items-center gap-2.5 font-semibold tracking-tight max-lg:mr-auto"
        >
          <Logo src={logo_path} />
          <span translate="no" className="truncate text-[1.05rem] lg:max-w-48">
            {name}
          </span>
        </Link>
        <nav aria-label={navigation.label} className="mx-3 hidden flex-1 lg:block">
          <ul className="flex items-center">
            {pages
              .filter((page) => page.inHeader)
              .map(({ to, words }) => (
                <li key={to}>
                  <Link
                    to={to}
                    className="relative flex h-14 items-center px-2.5 text-[0.9rem] whitespace-nowrap text-muted hover:text-ink"
                    activeProps={{
                      className:
                        "!text-ink font-medium after:absolute after:inset-x-2.5 after:bottom-0 after:h-0.5 after:bg-accent",
                    }}
                  >
                    {words}
                  </Link>
                </li>
              ))}
          </ul>
        </nav>
        {/* These have no container, whose left edge would move whenever one of them appears. */}
        {hasSwitch && <FailoverCoinSwitch coins={coins} />}
        {service?.state === "on" && !service.is_logged_in && (
          <Link
            to="/account"
            activeOptions={{ exact: true }}
            className="link py-2 text-[0.9rem] whitespace-nowrap max-xl:hidden"
          >
            {navigation.logIn}
          </Link>
        )}
        {/* Its words change, so it stands where nothing else moves with it. */}
        <LiveChip isCrowded={hasSwitch} />
        <ClusterPill />
        <ThemeButton />
      </div>
    </header>
  );
}

/** Switching loads a page, so it leads to the node in use while the page's own node is down. */
function FailoverCoinSwitch({ coins }: { coins: readonly Coin[] }) {
  const base = useStore(currentBase);
  const origin = useQuery({
    queryKey: ["origin", base],
    queryFn: isOriginUp,
    enabled: base !== "",
  });
  return <CoinSwitch coins={coins} base={origin.data === false ? base : ""} />;
}
