// The pool's settings. A change starts from those that were shown when the typing began, and the
// server refuses it when they are no longer in force.

import { useState } from "react";
import { useRead } from "@/api/panel";
import { settings as words } from "@/lib/messages/panel";
import { Button } from "@/ui/button";
import { SelectField, TextField } from "@/ui/field";
import { PageTitle } from "@/ui/page-title";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { ChangeButton, useMay } from "./change";
import { Fact, Options } from "./parts";
import {
  differing,
  edited,
  FIELDS,
  KEYS,
  type Key,
  type PoolSettings,
  shown,
  type Typed,
} from "./setting-fields";
import { Table } from "./table";

export function Settings() {
  return (
    <>
      <PageTitle title={words.title} intro={words.intro} />
      <Loaded query={useRead("/settings")} skeleton={<RowsSkeleton rows={8} cells={1} />}>
        {({ settings }) =>
          settings ? <Editor inForce={settings} /> : <Empty title={words.notSetUp} />
        }
      </Loaded>
    </>
  );
}

export function Difference({ before, after }: { before: PoolSettings; after: PoolSettings }) {
  return (
    <div className="-mx-5">
      <Table
        rows={differing(before, after)}
        empty={words.changed(0)}
        keyOf={String}
        columns={[
          { name: words.setting, cell: (key) => words.names[key] },
          {
            name: words.before,
            cell: (key) => <span className="text-muted">{shown(before, key)}</span>,
          },
          {
            name: words.after,
            cell: (key) => <b className="font-semibold">{shown(after, key)}</b>,
          },
        ]}
      />
    </div>
  );
}

export function Values({ settings, keys = KEYS }: { settings: PoolSettings; keys?: Key[] }) {
  return (
    <dl>
      {keys.map((key) => (
        <Fact key={key} name={words.names[key]}>
          {shown(settings, key)}
        </Fact>
      ))}
    </dl>
  );
}

type Draft = { before: PoolSettings; typed: Typed };

function Editor({ inForce }: { inForce: PoolSettings }) {
  const mayChange = useMay("/settings");
  const [draft, setDraft] = useState<Draft | null>(null);
  const { before, typed }: Draft = draft ?? { before: inForce, typed: {} };
  const { errors } = edited(before, typed);
  return (
    <>
      {Object.entries(words.groups).map(([group, title]) => {
        const keys = KEYS.filter((key) => FIELDS[key].group === group);
        return (
          <Panel key={group} title={title}>
            {mayChange && group !== "fixed" ? (
              <div className="grid gap-4 sm:grid-cols-2 md:grid-cols-3">
                {keys.map((key) => (
                  <Field
                    key={key}
                    name={key}
                    text={typed[key] ?? FIELDS[key].text(before[key])}
                    error={errors[key]}
                    onChange={(text) => setDraft({ before, typed: { ...typed, [key]: text } })}
                  />
                ))}
              </div>
            ) : (
              <Values settings={inForce} keys={keys} />
            )}
          </Panel>
        );
      })}
      {draft && <Review {...draft} inForce={inForce} onEnd={() => setDraft(null)} />}
    </>
  );
}

function Review({
  before,
  typed,
  inForce,
  onEnd,
}: Draft & { inForce: PoolSettings; onEnd: () => void }) {
  const { after, errors } = edited(before, typed);
  const changes = differing(before, after).length;
  const obstacle =
    (differing(before, inForce).length > 0 && words.overtaken) ||
    (Object.keys(errors).length > 0 && words.mend);
  return (
    <div className="panel sticky bottom-3 flex items-center gap-2 border-line-strong px-4 py-2.5 shadow-lg">
      <p className="mr-auto font-medium">{obstacle || words.changed(changes)}</p>
      <Button kind="quiet" onClick={onEnd}>
        {words.discard}
      </Button>
      {!obstacle && changes > 0 && (
        <ChangeButton
          path="/settings"
          {...words.review}
          kind="primary"
          body={() => ({ settings: after, replaces: before })}
          onDone={onEnd}
        >
          <Difference before={before} after={after} />
        </ChangeButton>
      )}
    </div>
  );
}

function Field({
  name,
  text,
  error,
  onChange,
}: {
  name: Key;
  text: string;
  error: string | undefined;
  onChange: (text: string) => void;
}) {
  const { choices } = FIELDS[name];
  const label = words.names[name];
  if (!choices)
    return (
      <TextField
        label={label}
        hint={words.hints[name]}
        error={error}
        inputMode="decimal"
        value={text}
        onChange={(event) => onChange(event.target.value)}
      />
    );
  if (name !== "schemes")
    return (
      <SelectField label={label} value={text} onChange={(event) => onChange(event.target.value)}>
        <Options names={choices} />
      </SelectField>
    );
  const chosen = text.split(",");
  const toggled = (value: string) =>
    chosen.includes(value) ? chosen.filter((other) => other !== value) : [...chosen, value];
  return (
    <fieldset className="flex flex-wrap gap-x-4">
      <legend className="mb-1 text-sm font-medium">{label}</legend>
      {Object.entries(choices).map(([value, title]) => (
        <label key={value} className="flex min-h-10 items-center gap-1.5">
          <input
            type="checkbox"
            className="size-4 accent-accent"
            checked={chosen.includes(value)}
            onChange={() => onChange(toggled(value).join())}
          />
          {title}
        </label>
      ))}
    </fieldset>
  );
}
