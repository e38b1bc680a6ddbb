import { getRouteApi } from "@tanstack/react-router";
import { useClosure, useCoins } from "@/api/coins";
import { clearInvitation, useInvitation } from "@/api/invitation";
import { useReferral } from "@/api/referral";
import { shortAddress } from "@/lib/address";
import { pageUrl, prefixOf } from "@/lib/coin";
import { coins as coinWords, start } from "@/lib/messages";
import { referral as messages } from "@/lib/messages/incentives";
import { CoinList } from "@/ui/coins";
import { Warning } from "@/ui/form";
import { InvitationNote } from "@/ui/incentives/invitation";
import { PageQr } from "@/ui/page-qr";
import { PageTitle } from "@/ui/page-title";
import { Panel } from "@/ui/panel";
import { PoolTrouble } from "@/widgets/pool-trouble";
import { CommandPanel } from "./command-panel";
import { EndpointsPanel } from "./endpoints-panel";
import { FirstShare } from "./first-share";
import { useSetup } from "./setup";
import { SetupForm } from "./setup-form";

const route = getRouteApi("/start");

export default function StartPage() {
  const { address } = route.useSearch();
  if (useClosure()) return <Closed />;
  // Without the key, a link's address would stay in the form, unmarked, after it has left the URL.
  return <Start key={address} linked={address} />;
}

/** Leads to the coins that the pool still mines. */
function Closed() {
  const open = useCoins().filter(({ closure }) => !closure);
  return (
    <div className="flex flex-col gap-5 max-sm:gap-4">
      <PageTitle title={start.title} />
      <PoolTrouble />
      {open.length > 0 && (
        <Panel title={coinWords.stillMined}>
          <CoinList coins={open} hrefOf={(name) => `${prefixOf(name)}/start`} />
        </Panel>
      )}
    </div>
  );
}

function Start({ linked }: { linked: string | undefined }) {
  const setup = useSetup(linked);
  const code = useInvitation();
  const { referral, isLoading: isChecking } = useReferral();
  const login = { ...setup.login, referral };
  return (
    <div className="flex flex-col gap-5 max-sm:gap-4">
      <PageTitle title={start.title} intro={start.intro}>
        {/* A phone does not need the QR code. */}
        <div className="max-sm:hidden">
          <PageQr url={urlOf(setup.login.address, code)} label={start.qr} />
        </div>
      </PageTitle>
      <PoolTrouble />
      <div className="grid items-start gap-5 max-sm:gap-4 lg:grid-cols-[1fr_1.35fr] lg:grid-rows-[auto_1fr]">
        <Panel title={start.form}>
          <SetupForm setup={setup} />
        </Panel>
        {/* The command's height depends on the nodes, and would push down what is below it. */}
        {setup.isLoading || isChecking ? (
          <span className="skeleton h-96 w-full lg:row-span-2" />
        ) : (
          <div className="flex min-w-0 flex-col gap-5 max-sm:gap-4 lg:row-span-2">
            {referral && (
              <InvitationNote code={referral} onDecline={clearInvitation}>
                {messages.inCommand}
              </InvitationNote>
            )}
            {setup.address.isFromLink && login.address && (
              <Warning>{start.linkedWarning(shortAddress(login.address))}</Warning>
            )}
            <CommandPanel
              program={setup.program}
              servers={setup.servers}
              server={setup.server}
              login={login}
              defaultScheme={setup.schemes.find(({ is_default }) => is_default)?.name ?? null}
            />
            <FirstShare address={setup.login.address} isFromLink={setup.address.isFromLink} />
          </div>
        )}
        {/* These follow the command, which they would push off a phone's screen. */}
        {!setup.isLoading && !isChecking && (
          <div className="flex flex-col gap-2 px-1 text-sm text-muted empty:hidden">
            {setup.visibility && <p>{setup.visibility}</p>}
            {setup.providers && <p>{start.fiat(setup.providers)}</p>}
          </div>
        )}
      </div>
      {!setup.isLoading && !isChecking && <EndpointsPanel query={setup.connect} />}
    </div>
  );
}

/** This page's URL with the inputs, so that the phone waits for the same first share. */
function urlOf(address: string | null, code: string | null): string {
  const url = new URL(pageUrl("/start"));
  if (address !== null) url.searchParams.set("address", address);
  if (code !== null) url.searchParams.set("ref", code);
  return url.href;
}
