import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { securityQuery } from "@/api/account-security";
import { CodesDialog } from "@/ui/login/codes-dialog";
import { Loaded, RowsSkeleton } from "@/ui/panel";
import { Sections } from "../lists";
import { CodesSection } from "./codes";
import { PasskeysSection } from "./passkeys";
import { PasswordSection } from "./password";
import { PendingSection, SecureSection } from "./securing";
import { SessionsSection } from "./sessions";
import { TotpSection } from "./totp";

export default function SecurityPage() {
  const query = useQuery(securityQuery);
  const [codes, setCodes] = useState<string[]>([]);
  return (
    <Sections>
      <Loaded query={query} skeleton={<RowsSkeleton rows={8} />}>
        {(security) => (
          <>
            <PendingSection pending={security.pending} />
            <PasswordSection />
            <TotpSection isOn={security.has_totp} onCodes={setCodes} />
            <PasskeysSection passkeys={security.passkeys} onCodes={setCodes} />
            <CodesSection security={security} onCodes={setCodes} />
            <SessionsSection sessions={security.sessions} />
            <SecureSection methods={security.recovery_methods ?? []} />
          </>
        )}
      </Loaded>
      <CodesDialog codes={codes} onDone={() => setCodes([])} />
    </Sections>
  );
}
