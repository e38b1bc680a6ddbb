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
        list={useList("/holds", { limit: 10 }, (page) => page.items)}
        empty={messages.noHolds}
        keyOf={(row) => row.address}
        columns={[
          { name: columns.address, cell: (row) => <MinerLink address={row.address} /> },
          {
            name: columns.reason,
            cell: (row) => (
              <>
                {row.reason}
                <QueuedHolds hold={row} />
              </>
            ),
          },
          { name: columns.by, cell: (row) => row.author },
          { name: columns.when, cell: (row) => <When at_ms={row.since_ms} /> },
          {
            name: columns.actions,
            isNumber: true,
            cell: (row) => <HoldButton address={row.address} hold={row} />,
          },
        ]}
      />
    </Panel>
  );
}

type Hold = Schemas["Hold"] | null | undefined;

/** The holds that remain when this one is removed. */
export function QueuedHolds({ hold }: { hold: Hold }) {
  return hold?.queued.map(({ author, reason }) => (
    <span key={author + reason} className="block">
      {undo.alsoHeld(author, reason)}
    </span>
  ));
}

export function HoldButton({ address, hold }: { address: string; hold: Hold }) {
  const { role } = useOperator();
  if (hold && !hold.is_by_support && role === "support")
    return <span className="text-sm text-muted">{undo.needsCashier}</span>;
  return (
    <ChangeButton
      path="/holds"
      {...(hold ? messages.unhold : messages.hold)}
      about={address}
      body={() => ({ address, is_held: !hold })}
    />
  );
}
