// The pool's settings. A change starts from those that were shown when the typing began, and the
// server refuses it when they are no longer in force.

import { useState } from "react";
import { useRead } from "@/api/panel";
import { settings as words } from "@/lib/messages/panel";
import { Button } from "@/ui/button";
import { SelectField, TextField } from "@/ui/field";
import { PageTitle } from "@/ui/page-title";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { ChangeButton, useMay, useOperator } from "./change";
import { Fact, Options } from "./parts";
import {
  choicesOf,
  differing,
  edited,
  type Field,
  type PoolSettings,
  shown,
  type Typed,
  textOf,
} from "./setting-fields";
import { Table } from "./table";

const useFields = () => useOperator().setting_fields;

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
        rows={differing(useFields(), before, after)}
        empty={words.changed(0)}
        keyOf={(field) => field.key}
        columns={[
          { name: words.setting, cell: (field) => field.label },
          {
            name: words.before,
            cell: (field) => <span className="text-muted">{shown(field, before)}</span>,
          },
          {
            name: words.after,
            cell: (field) => <b className="font-semibold">{shown(field, after)}</b>,
          },
        ]}
      />
    </div>
  );
}

export function Values({ settings, fields }: { settings: PoolSettings; fields?: Field[] }) {
  const all = useFields();
  return (
    <dl>
      {(fields ?? all).map((field) => (
        <Fact key={field.key} name={field.label}>
          {shown(field, settings)}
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
  const all = useFields();
  const { errors } = edited(all, before, typed);
  return (
    <>
      {[...new Set(all.map((field) => field.group))].map((group) => {
        const fields = all.filter((field) => field.group === group);
        return (
          <Panel key={group} title={group}>
            {mayChange && fields[0]?.input.kind !== "fixed" ? (
              <div className="grid gap-4 sm:grid-cols-2 md:grid-cols-3">
                {fields.map((field) => (
                  <Input
                    key={field.key}
                    field={field}
                    text={typed[field.key] ?? textOf(field, before)}
                    error={errors[field.key]}
                    onChange={(text) =>
                      setDraft({ before, typed: { ...typed, [field.key]: text } })
                    }
                  />
                ))}
              </div>
            ) : (
              <Values settings={inForce} fields={fields} />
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
  const fields = useFields();
  const { after, errors } = edited(fields, before, typed);
  const changes = differing(fields, before, after).length;
  const obstacle =
    (differing(fields, before, inForce).length > 0 && words.overtaken) ||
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

function Input({
  field,
  text,
  error,
  onChange,
}: {
  field: Field;
  text: string;
  error: string | undefined;
  onChange: (text: string) => void;
}) {
  const choices = choicesOf(field);
  const { label, hint } = field;
  if (!choices)
    return (
      <TextField
        label={label}
        hint={hint}
        error={error}
        inputMode="decimal"
        value={text}
        onChange={(event) => onChange(event.target.value)}
      />
    );
  if (field.input.kind !== "some_of")
    return (
      <SelectField
        label={label}
        hint={hint}
        value={text}
        onChange={(event) => onChange(event.target.value)}
      >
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
