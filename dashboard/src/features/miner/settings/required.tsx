import { CircleAlert } from "lucide-react";
import { useState } from "react";
import { changeSettings, type MinerSettings } from "@/api/ownership";
import { useChange } from "@/api/settings-change";
import { poolNow } from "@/lib/clock";
import { settings as messages } from "@/lib/messages";
import { isActive } from "@/lib/token";
import { ChangeNote } from "@/ui/change-note";
import { Confirm } from "@/ui/confirm";
import { FoldedSection } from "@/ui/section";
import { Switch } from "@/ui/switch";

/** Whether miners need a token, with a warning if that would lock all of them out. */
export function RequiredSection({
  address,
  settings,
}: {
  address: string;
  settings: MinerSettings;
}) {
  const [isConfirming, setConfirming] = useState(false);
  const change = useChange(address, (is_token_required: boolean) =>
    changeSettings(address, { is_token_required }),
  );
  const { required } = messages;
  const hasToken = settings.tokens.some((token) => isActive(token, poolNow()));
  return (
    <FoldedSection title={required.title} text={required.text} isInUse={settings.is_token_required}>
      <Switch
        label={required.label}
        hint={required.hint}
        error={change.error}
        isOn={change.wanted ?? settings.is_token_required}
        isBusy={change.state === "saving"}
        onChange={(isOn) => (isOn && !hasToken ? setConfirming(true) : change.send(isOn))}
      />
      {!hasToken && (
        <p className="mt-2 flex max-w-prose items-start gap-2 text-sm text-warn">
          <CircleAlert size={16} aria-hidden className="mt-0.5 shrink-0" /> {required.none}
        </p>
      )}
      <div className="mt-2 min-h-6">
        <ChangeNote change={change} />
      </div>
      <Confirm
        isOpen={isConfirming}
        title={required.confirmTitle}
        act={required.confirm}
        onClose={() => setConfirming(false)}
        onConfirm={() => change.send(true)}
      >
        {required.none}
      </Confirm>
    </FoldedSection>
  );
}
