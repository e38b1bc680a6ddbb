// Settings for reading: their values, and the differences between two versions.

import { settings as messages } from "@/lib/messages/panel";
import { useOperator } from "./change";
import { ruleLines } from "./incentive-fields";
import { DetailItem } from "./parts";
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
        empty={messages.changed(0)}
        keyOf={(row) => row.name}
        columns={[
          { name: messages.setting, cell: (row) => row.name },
          { name: messages.before, cell: (row) => <span className="text-muted">{row.was}</span> },
          { name: messages.after, cell: (row) => <b className="font-semibold">{row.is}</b> },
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
        <DetailItem key={name} name={name}>
          {text}
        </DetailItem>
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
    .map((name) => ({
      name,
      was: was.get(name) ?? messages.unset,
      is: is.get(name) ?? messages.unset,
    }))
    .filter((row) => row.was !== row.is);
}
