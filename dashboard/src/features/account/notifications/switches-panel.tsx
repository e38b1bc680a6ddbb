import { useAction } from "@/api/action";
import { type NoticeSwitch, notificationSettingsQuery, setRule } from "@/api/notifications";
import { notices } from "@/lib/messages/notifications";
import { Panel } from "@/ui/panel";
import { Switch } from "@/ui/switch";
import { kindName, LimitField } from "./kinds";

const messages = notices.switches;
const SCOPES = ["worker", "address", "account"] as const;

/** The account-wide switch of each notification kind. */
export function SwitchesPanel({ kinds }: { kinds: NoticeSwitch[] }) {
  return (
    <Panel title={messages.title}>
      <div className="grid gap-x-8 gap-y-6 md:grid-cols-3">
        {SCOPES.map((scope) => (
          <fieldset key={scope} className="flex min-w-0 flex-col gap-3.5">
            <legend className="eyebrow mb-3">{messages.scopes[scope]}</legend>
            {kinds
              .filter(({ finest }) => finest === scope)
              .map((set) => (
                <KindSwitch key={set.kind} set={set} />
              ))}
          </fieldset>
        ))}
      </div>
    </Panel>
  );
}

function KindSwitch({ set: { kind, is_on, is_mandatory, percent } }: { set: NoticeSwitch }) {
  const change = useAction(setRule, { refresh: notificationSettingsQuery.queryKey });
  return (
    <div>
      <Switch
        label={kindName(kind)}
        hint={is_mandatory && !is_on ? messages.mandatory : notices.kinds[kind]?.[1]}
        error={change.error}
        isOn={is_on}
        isBusy={change.isBusy}
        onChange={(isOn) => change.run({ kind, is_on: isOn, percent })}
      />
      {is_on && percent !== null && (
        <div className="mt-2 ml-[calc(46px+0.75rem)]">
          <LimitField
            kind={kind}
            percent={percent}
            onChange={(next) => change.run({ kind, is_on, percent: next })}
          />
        </div>
      )}
    </div>
  );
}
