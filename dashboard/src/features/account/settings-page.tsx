import { useQuery } from "@tanstack/react-query";
import { useLocation } from "@tanstack/react-router";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { securityQuery } from "@/api/account-security";
import { CodesDialog } from "@/ui/login/codes-dialog";
import { Loaded, RowsSkeleton } from "@/ui/panel";
import { KeysSection } from "./access/keys";
import { DataSections } from "./data/sections";
import { CodesSection } from "./security/codes";
import { PasskeysSection } from "./security/passkeys";
import { PasswordSection } from "./security/password";
import { PendingSection, SecureSection } from "./security/securing";
import { SessionsSection } from "./security/sessions";
import { TotpSection } from "./security/totp";

/** Security, shared access and data of the account. */
export default function SettingsPage() {
  const query = useQuery(securityQuery);
  const [codes, setCodes] = useState<string[]>([]);
  return (
    <>
      <Loaded query={query} skeleton={<RowsSkeleton rows={8} />}>
        {(security) => (
          <>
            <Sections id="security">
              <PendingSection pending={security.pending} />
              <PasswordSection />
              <TotpSection isOn={security.has_totp} onCodes={setCodes} />
              <PasskeysSection
                passkeys={security.passkeys}
                hasApp={security.has_totp}
                onCodes={setCodes}
              />
              <CodesSection security={security} onCodes={setCodes} />
              <SessionsSection sessions={security.sessions} />
              <SecureSection methods={security.recovery_methods} />
            </Sections>
            <Sections id="access">
              <KeysSection kind="tokens" keys={security.tokens} />
              <KeysSection kind="links" keys={security.links} />
            </Sections>
            <Sections id="data">
              <DataSections />
            </Sections>
          </>
        )}
      </Loaded>
      <CodesDialog codes={codes} onDone={() => setCodes([])} />
    </>
  );
}

/** Sections in one panel. It arrives too late for the browser to scroll to its fragment. */
function Sections({ id, children }: { id: string; children: ReactNode }) {
  const panel = useRef<HTMLDivElement>(null);
  const isTarget = useLocation().hash === id;
  useEffect(() => {
    if (isTarget) panel.current?.scrollIntoView();
  }, [isTarget]);
  return (
    <div ref={panel} id={id} className="panel scroll-mt-20 [&>section:first-of-type]:border-t-0">
      {children}
    </div>
  );
}
