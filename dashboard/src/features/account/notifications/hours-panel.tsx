import { useState } from "react";
import { useAction } from "@/api/action";
import { type NoticeHours, setHours } from "@/api/notifications";
import { notices } from "@/lib/messages/notifications";
import { State } from "@/ui/badge";
import { SelectField, TextField } from "@/ui/field";
import { Form } from "@/ui/form";
import { Panel } from "@/ui/panel";
import { Switch } from "@/ui/switch";

const messages = notices.hours;
const NIGHT = { quiet_from: "22:00", quiet_until: "07:00" };
const NEVER = { quiet_from: null, quiet_until: null };

export function HoursPanel({ hours }: { hours: NoticeHours }) {
  const [changed, setChanged] = useState<Partial<NoticeHours>>({});
  const typed = { ...hours, ...changed };
  const save = useAction(setHours);
  const change = (next: Partial<NoticeHours>) => {
    save.reset();
    setChanged({ ...changed, ...next });
  };
  const isQuiet = typeof typed.quiet_from === "string";
  const saved = (
    <span role="status">{save.isDone && <State tone="good">{notices.saved}</State>}</span>
  );
  return (
    <Panel title={messages.title}>
      <Form
        action={save}
        kind="plain"
        submit={notices.save}
        beside={saved}
        onSubmit={() => save.run(typed)}
      >
        <ZoneField zone={typed.time_zone} onChange={(time_zone) => change({ time_zone })} />
        <Switch
          label={messages.quiet}
          hint={messages.quietHint}
          isOn={isQuiet}
          isBusy={false}
          onChange={(isOn) => change(isOn ? NIGHT : NEVER)}
        />
        {isQuiet && (
          <div className="grid grid-cols-2 gap-3">
            <TextField
              type="time"
              label={messages.from}
              required
              value={typed.quiet_from ?? ""}
              onChange={(event) => change({ quiet_from: event.target.value })}
            />
            <TextField
              type="time"
              label={messages.until}
              required
              value={typed.quiet_until ?? ""}
              onChange={(event) => change({ quiet_until: event.target.value })}
            />
          </div>
        )}
      </Form>
    </Panel>
  );
}

function ZoneField({ zone, onChange }: { zone: string; onChange: (zone: string) => void }) {
  const here = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  const zones = new Set(["UTC", ...Intl.supportedValuesOf("timeZone"), zone]);
  const offer = here !== zone && (
    <button type="button" className="link min-h-7" onClick={() => onChange(here)}>
      {messages.takeZone(here)}
    </button>
  );
  return (
    <SelectField
      label={messages.zone}
      hint={offer}
      value={zone}
      onChange={(event) => onChange(event.target.value)}
    >
      {[...zones].map((name) => (
        <option key={name} value={name}>
          {name.replaceAll("_", " ")}
        </option>
      ))}
    </SelectField>
  );
}
