// Settings for reading: their values, and the differences between two versions.

import { settings as words } from "@/lib/messages/panel";
import { useOperator } from "./change";
import { ruleLines } from "./incentive-fields";
import { Fact } from "./parts";
import { type Field, type PoolSettings, shown } from "./setting-fields";
import { Table } from "./table";

export function useFields() {
  const { setting_fields, whole_currencies } = useOperator();
  return setting_fields.map((field) => ({ ...field, wholeCurrencies: whole_currencies }));
}

export function Difference({ before, after }: { before: PoolSettings; after: PoolSettings }) {
  return (
    <div className="-mx-5">
      <Table
        rows={differing(useFields(), before, after)}
        empty={words.changed(0)}
        keyOf={(row) => row.name}
        columns={[
          { name: words.setting, cell: (row) => row.name },
          { name: words.before, cell: (row) => <span className="text-muted">{row.was}</span> },
          { name: words.after, cell: (row) => <b className="font-semibold">{row.is}</b> },
        ]}
      />
    </div>
  );
}

export function Values({ settings, fields }: { settings: PoolSettings; fields?: Field[] }) {
  const all = useFields();
  return (
    <dl className="[overflow-wrap:anywhere]">
      {linesOf(fields ?? all, settings).map(([name, text]) => (
        <Fact key={name} name={name}>
          {text}
        </Fact>
      ))}
    </dl>
  );
}

function linesOf(fields: Field[], settings: PoolSettings): [name: string, text: string][] {
  return fields.flatMap((field): [string, string][] =>
    field.input.kind === "incentives"
      ? ruleLines(settings)
      : [[field.label, shown(field, settings)]],
  );
}

export function differing(fields: Field[], before: PoolSettings, after: PoolSettings) {
  const was = new Map(linesOf(fields, before));
  const is = new Map(linesOf(fields, after));
  return [...new Set([...is.keys(), ...was.keys()])]
    .map((name) => ({ name, was: was.get(name) ?? words.unset, is: is.get(name) ?? words.unset }))
    .filter((row) => row.was !== row.is);
}
