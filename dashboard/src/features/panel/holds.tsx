// Addresses whose payouts are on hold.

import { type Schemas, useList } from "@/api/panel";
import { columns, payouts as messages } from "@/lib/messages/panel";
import { undo } from "@/lib/messages/panel-undo";
import { TextField } from "@/ui/field";
import { Panel } from "@/ui/panel";
import { When } from "@/ui/when";
import { ChangeButton, useOperator } from "./change";
import { MinerLink } from "./parts";
import { List } from "./table";

export function Holds() {
  const hold = (
    <ChangeButton
      path="/holds"
      {...messages.hold}
      label={messages.holdAny}
      submit={messages.hold.label}
      body={(field) => ({ address: field("address"), is_held: true })}
    >
      <TextField name="address" label={columns.address} required spellCheck={false} />
    </ChangeButton>
  );
  return (
    <Panel title={messages.holds} actions={hold} flush>
      <List
        list={useList("/holds", { limit: 10 }, (page) => page.items.flatMap(eachHold))}
        empty={messages.noHolds}
        keyOf={(row) => `${row.address} ${row.position}`}
        columns={[
          { name: columns.address, cell: (row) => <MinerLink address={row.address} /> },
          { name: columns.reason, cell: (row) => row.reason },
          { name: columns.by, cell: (row) => row.author },
          { name: columns.when, cell: (row) => <When at_ms={row.since_ms} /> },
          { name: columns.actions, isNumber: true, cell: (row) => <UnholdButton hold={row} /> },
        ]}
      />
    </Panel>
  );
}

/** Lists the holds on one address. */
export function eachHold({ address, queued, ...first }: Schemas["Hold"]) {
  return [first, ...queued].map((hold, position) => ({ ...hold, address, position }));
}

export function UnholdButton({ hold }: { hold: ReturnType<typeof eachHold>[number] }) {
  const { address, id, position } = hold;
  const { role } = useOperator();
  if (!hold.is_by_support && role === "support")
    return <span className="text-sm text-muted">{undo.needsCashier}</span>;
  // Until an upgrade is finalized, holds have no ID, and only the first can be removed.
  if (!id && position > 0) return null;
  return (
    <ChangeButton
      path="/holds"
      {...messages.unhold}
      about={address}
      body={() => ({ address, is_held: false, hold_id: id })}
    />
  );
}
