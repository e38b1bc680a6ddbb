import { useState } from "react";
import { type MadeToken, type MinerSettings, type OwnToken, revokeToken } from "@/api/ownership";
import { useChange } from "@/api/settings-change";
import { settings as words } from "@/lib/messages";
import { ChangeNote } from "@/ui/change-note";
import { Confirm } from "@/ui/confirm";
import { Empty } from "@/ui/panel";
import { Section } from "@/ui/section";
import { TokenForm } from "./token-form";
import { nameOf, TokensTable } from "./tokens-table";

/** Lists, creates and revokes an address's tokens. */
export function TokensSection({
  address,
  settings,
  onMade,
}: {
  address: string;
  settings: MinerSettings;
  onMade: (made: MadeToken & { worker: string | null }) => void;
}) {
  const { tokens } = words;
  const [asked, setAsked] = useState<OwnToken | null>(null);
  const revoke = useChange(address, (id: string) => revokeToken(address, id));
  return (
    <Section title={tokens.title} text={tokens.text} wide>
      {settings.tokens.length === 0 ? (
        <Empty title={tokens.empty}>{tokens.emptyText}</Empty>
      ) : (
        <TokensTable tokens={settings.tokens} leaving={revoke.wanted} onRevoke={setAsked} />
      )}
      <div className="px-5 py-2 empty:hidden max-sm:px-4">
        {revoke.error && (
          <p role="alert" className="text-sm text-bad">
            {revoke.error}
          </p>
        )}
        <ChangeNote change={revoke} />
      </div>
      <TokenForm address={address} onMade={onMade} />
      <Confirm
        isOpen={asked !== null}
        title={tokens.revokeTitle}
        act={tokens.revoke}
        onClose={() => setAsked(null)}
        onConfirm={() => asked && revoke.send(asked.id)}
      >
        {asked && tokens.revokeText(nameOf(asked))}
      </Confirm>
    </Section>
  );
}
