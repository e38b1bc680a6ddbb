import { useQuery, useQueryClient } from "@tanstack/react-query";
import { lazy, useEffect, useRef, useState } from "react";
import { type CreatedToken, clearSettings, settingsQuery } from "@/api/ownership";
import { serviceQuery } from "@/api/service";
import { endSession, type SessionState, useSessionState } from "@/api/session";
import { adapter } from "@/lib/coin";
import { payoutRequest } from "@/lib/messages/payout-request";
import { preloadable } from "@/lib/preload";
import { Loaded } from "@/ui/panel";
import { Section } from "@/ui/section";
import { PayoutRequestForm } from "@/widgets/payout-request";
import { CreatedTokenDialog } from "./created-token";
import { DestinationSection } from "./destination";
import { HiddenSection } from "./hidden";
import { Invited } from "./invited";
import { LabelsSection } from "./labels";
import { OwningAccountSection } from "./owning-account";
import { PaymentProofSection } from "./payment-proof";
import { Proof } from "./proof";
import { ReferralSection } from "./referral";
import { RequiredSection } from "./required";
import { SchemeSection } from "./scheme";
import { SessionBar } from "./session-bar";
import { ThresholdSection } from "./threshold";
import { TokensSection } from "./tokens";

const ByAccount = lazy(preloadable(() => import("./by-account")));

/** The owner's settings, shown after an ownership proof. */
export default function SettingsTab({ address }: { address: string }) {
  const state = useSessionState(address);
  const session = typeof state === "object" ? state : null;
  // Kept here, because the token is shown only once and the session may end while it is displayed.
  const [created, setCreated] = useState<(CreatedToken & { worker: string | null }) | null>(null);
  const isLoggedIn = useQuery(serviceQuery).data?.is_logged_in;
  const queryClient = useQueryClient();
  useEffect(() => {
    if (session === null) {
      if (!isLoggedIn) clearSettings(queryClient, address);
      return;
    }
    const left_ms = session.ends_at_ms - Date.now();
    const timer = setTimeout(() => endSession(address, "expired"), left_ms);
    return () => clearTimeout(timer);
  }, [session, isLoggedIn, address, queryClient]);
  const proof = (
    <>
      <Invited />
      <Proof address={address} ending={typeof state === "string" ? state : null} />
    </>
  );
  const settings = <Settings address={address} onMade={setCreated} />;
  return (
    <div ref={useFocusKept(session !== null)} tabIndex={-1} className="outline-none">
      <CreatedTokenDialog created={created} onDone={() => setCreated(null)} />
      {session === null && !isLoggedIn && proof}
      {session === null && isLoggedIn && (
        <ByAccount address={address} proof={proof}>
          {settings}
        </ByAccount>
      )}
      {session !== null && (
        <>
          <SessionBar address={address} session={session} />
          {settings}
          <OwningAccountSection address={address} />
        </>
      )}
    </div>
  );
}

export type SessionEndNote = Extract<SessionState, string>;

/** When the focused element is removed, moves the focus here instead of to the top of the page. */
function useFocusKept(isOwner: boolean) {
  const element = useRef<HTMLDivElement>(null);
  const was = useRef(isOwner);
  useEffect(() => {
    if (was.current === isOwner) return;
    was.current = isOwner;
    if (document.activeElement === document.body) element.current?.focus({ preventScroll: true });
  }, [isOwner]);
  return element;
}

function Settings({
  address,
  onMade,
}: {
  address: string;
  onMade: (created: CreatedToken & { worker: string | null }) => void;
}) {
  const query = useQuery(settingsQuery(address));
  return (
    <Loaded query={query} skeleton={<SettingsSkeleton />}>
      {(settings) => (
        <>
          {settings.destination && (
            <DestinationSection address={address} destination={settings.destination} />
          )}
          <ReferralSection address={address} />
          <ThresholdSection address={address} settings={settings} />
          <Section title={payoutRequest.title} text={payoutRequest.text}>
            <PayoutRequestForm address={address} terms={settings.payout_request} />
          </Section>
          <SchemeSection address={address} settings={settings} />
          <LabelsSection address={address} settings={settings} />
          {adapter.checkPayment && <PaymentProofSection address={address} />}
          <HiddenSection address={address} settings={settings} />
          <RequiredSection address={address} settings={settings} />
          <TokensSection address={address} settings={settings} onCreated={onMade} />
        </>
      )}
    </Loaded>
  );
}

function SettingsSkeleton() {
  return (
    <div className="flex flex-col gap-5 border-t border-line p-5 max-sm:p-4" aria-hidden>
      {["threshold", "request", "scheme", "labels"].map((name) => (
        <span key={name} className="skeleton h-28 w-full rounded-lg" />
      ))}
    </div>
  );
}
