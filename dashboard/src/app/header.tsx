import { useQuery } from "@tanstack/react-query";
import { Link, useLocation } from "@tanstack/react-router";
import { CircleUserRound, Languages, Search } from "lucide-react";
import { useBranding } from "@/api/branding";
import { useCoins } from "@/api/coins";
import { useLinks } from "@/api/links";
import { currentBase, isOriginUp } from "@/api/nodes";
import { serviceQuery } from "@/api/service";
import { useStore } from "@/api/store";
import type { Coin } from "@/lib/coin";
import { addresses, common, navigation } from "@/lib/messages";
import { useOwnAddress } from "@/lib/own-address";
import { setTheme, THEMES, useTheme } from "@/lib/theme";
import { CoinSwitch } from "@/ui/coins";
import { Logo } from "@/ui/logo";
import { AddressSearch } from "@/ui/pool/address-search";
import { Popover } from "@/ui/popover";
import { Segmented } from "@/ui/segmented";
import { LanguageChoice } from "./language-choice";
import { usePages } from "./pages";
import { StatusDot } from "./status-dot";

const ICON_BUTTON =
  "grid size-9 shrink-0 place-items-center rounded-lg text-muted hover:bg-raised hover:text-ink";
const PAGE_LINK = {
  className:
    "relative flex h-14 items-center px-2.5 text-[0.9rem] whitespace-nowrap text-muted hover:text-ink",
  activeProps: {
    className:
      "!text-ink font-medium after:absolute after:inset-x-2.5 after:bottom-0 after:h-0.5 after:bg-accent",
  },
};

export function Header() {
  const { name, logo_path } = useBranding();
  const coins = useCoins();
  const { prefix } = useLinks();
  // Navigating closes the popovers.
  const path = useLocation({ select: ({ pathname }) => pathname });
  return (
    <header className="sticky top-0 z-40 border-b border-line bg-surface">
      <div className="mx-auto flex h-14 max-w-[74rem] items-center gap-1 px-6 max-sm:gap-0.5 max-sm:px-3.5">
        <Link
          to="/"
          className="flex min-w-0 items-center gap-2.5 font-semibold tracking-tight max-lg:mr-auto"
        >
          <Logo src={logo_path} />
          <span translate="no" className="truncate text-[1.05rem] lg:max-w-48">
            {name}
          </span>
        </Link>
        <PageLinks />
        {/* It loads late, so it is placed where it shifts nothing. */}
        {coins.length > 1 && <FailoverCoinSwitch coins={coins} />}
        <Popover
          key={`search ${path}`}
          label={addresses.search}
          button={<Search size={17} aria-hidden />}
          buttonLabel={navigation.search}
          className={`${ICON_BUTTON} max-sm:hidden`}
        >
          <div className="w-[28rem]">
            <AddressSearch prefix={prefix} coins={coins} />
          </div>
        </Popover>
        <StatusDot key={`status ${path}`} />
        <Preferences />
        <AccountButton />
      </div>
    </header>
  );
}

function PageLinks() {
  const pages = usePages().filter((page) => page.inHeader);
  const address = useOwnAddress();
  return (
    <nav aria-label={navigation.label} className="mx-3 hidden flex-1 lg:block">
      <ul className="flex items-center">
        {pages.map(({ to, words }) => (
          <li key={to}>
            <Link to={to} {...PAGE_LINK}>
              {words}
            </Link>
          </li>
        ))}
        {address !== undefined && (
          <li>
            <Link to="/miner/$address" params={{ address }} {...PAGE_LINK}>
              {navigation.miner}
            </Link>
          </li>
        )}
      </ul>
    </nav>
  );
}

function Preferences() {
  return (
    <Popover
      label={navigation.preferences}
      button={<Languages size={17} aria-hidden />}
      buttonLabel={navigation.preferences}
      className={ICON_BUTTON}
    >
      <div className="flex flex-col gap-3">
        <LanguageChoice />
        <Segmented
          label={common.theme.label}
          value={useTheme()}
          options={THEMES.map((theme) => [theme, common.theme[theme]] as const)}
          onChange={setTheme}
        />
      </div>
    </Popover>
  );
}

/** Its space is reserved until it is known whether the pool has accounts, because most pools do. */
function AccountButton() {
  const { data: service, isPending } = useQuery(serviceQuery);
  const size = "ml-1 h-9 w-9 shrink-0 sm:w-[6.6rem]";
  if (service?.state !== "on") return isPending && <span className={size} />;
  return (
    <Link
      to="/account"
      className={`${size} flex items-center justify-center gap-1.5 rounded-lg border border-line-strong text-sm font-medium whitespace-nowrap hover:bg-raised`}
    >
      <CircleUserRound size={16} aria-hidden />
      <span className="max-sm:sr-only">
        {service.is_logged_in ? navigation.account : navigation.logIn}
      </span>
    </Link>
  );
}

/** Switching loads a page, so it leads to the node in use while the page's own node is down. */
function FailoverCoinSwitch({ coins }: { coins: readonly Coin[] }) {
  const base = useStore(currentBase);
  const origin = useQuery({
    queryKey: ["origin", base],
    changesWith: ["connect"],
    queryFn: isOriginUp,
    enabled: base !== "",
  });
  return <CoinSwitch coins={coins} base={origin.data === false ? base : ""} />;
}
