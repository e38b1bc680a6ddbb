import { useState } from "react";
import { type CreatedToken, type MinerSettings, type OwnToken, revokeToken } from "@/api/ownership";
import { useChange } from "@/api/settings-change";
import { settings as messages } from "@/lib/messages";
import { ChangeNote } from "@/ui/change-note";
import { Confirm } from "@/ui/confirm";
import { Empty } from "@/ui/panel";
import { FoldedSection } from "@/ui/section";
import { TokenForm } from "./token-form";
import { nameOf, TokensTable } from "./tokens-table";

/** Lists, creates and revokes an address's tokens. */
export function TokensSection({
  address,
  settings,
  onCreated,
}: {
  address: string;
  settings: MinerSettings;
  onCreated: (created: CreatedToken & { worker: string | null }) => void;
}) {
  const { tokens } = messages;
  const [confirming, setConfirming] = useState<OwnToken | null>(null);
  const revoke = useChange(address, (id: string) => revokeToken(address, id));
  return (
    <FoldedSection
      title={tokens.title}
      text={tokens.text}
      isInUse={settings.tokens.length > 0}
      wide
    >
      {settings.tokens.length === 0 ? (
        <Empty title={tokens.empty}>{tokens.emptyText}</Empty>
      ) : (
        <TokensTable tokens={settings.tokens} leaving={revoke.wanted} onRevoke={setConfirming} />
      )}
      <div className="px-5 py-2 empty:hidden max-sm:px-4">
        {revoke.error && (
          <p role="alert" className="text-sm text-bad">
            {revoke.error}
          </p>
        )}
        <ChangeNote change={revoke} />
      </div>
      <TokenForm address={address} onMade={onCreated} />
      <Confirm
        isOpen={confirming !== null}
        title={tokens.revokeTitle}
        act={tokens.revoke}
        onClose={() => setConfirming(null)}
        onConfirm={() => confirming && revoke.send(confirming.id)}
      >
        {confirming && tokens.revokeText(nameOf(confirming))}
      </Confirm>
    </FoldedSection>
  );
}
