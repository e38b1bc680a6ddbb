import { useQuery } from "@tanstack/react-query";
import { changeSettings, type MinerSettings } from "@/api/ownership";
import { poolQuery } from "@/api/queries";
import { useChange } from "@/api/settings-change";
import { settings as messages } from "@/lib/messages";
import { ChangeNote } from "@/ui/change-note";
import { FoldedSection } from "@/ui/section";
import { Switch } from "@/ui/switch";

/** Hides the address from public lists, and explains what stays public. */
export function HiddenSection({ address, settings }: { address: string; settings: MinerSettings }) {
  const change = useChange(address, (is_hidden: boolean) => changeSettings(address, { is_hidden }));
  const { hidden } = messages;
  const isHiddenByPool = useQuery(poolQuery).data?.settings?.miners_hidden;
  return (
    <FoldedSection title={hidden.title} text={hidden.text} isInUse={settings.is_hidden}>
      <Switch
        label={hidden.label}
        hint={isHiddenByPool ? hidden.byPool : hidden.hint}
        error={change.error}
        isOn={change.wanted ?? settings.is_hidden}
        isBusy={change.state === "saving"}
        onChange={change.send}
      />
      <p className="mt-2 max-w-prose text-sm text-muted">{hidden.stays}</p>
      <div className="mt-2 min-h-6">
        <ChangeNote change={change} />
      </div>
    </FoldedSection>
  );
}
