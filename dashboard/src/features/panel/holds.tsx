// Addresses whose payouts are on hold.

import { useList } from "@/api/panel";
import { columns, payouts as messages } from "@/lib/messages/panel";
import { TextField } from "@/ui/field";
import { Panel } from "@/ui/panel";
import { When } from "@/ui/when";
import { ChangeButton } from "./change";
import { MinerLink } from "./parts";
import { List } from "./table";

export function ChallengeExpiry() {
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
          { name: columns.reason, cell: (row) => row.reason },
          { name: columns.by, cell: (row) => row.author },
          { name: columns.when, cell: (row) => <When at_ms={row.since_ms} /> },
          {
            name: columns.actions,
            isNumber: true,
            cell: (row) => <HoldButton address={row.address} isHeld />,
          },
        ]}
      />
    </Panel>
  );
}

export function HoldButton({ address, isHeld }: { address: string; isHeld: boolean }) {
  return (
    <ChangeButton
      path="/holds"
      {...(isHeld ? messages.unhold : messages.hold)}
      about={address}
      body={() => ({ address, is_held: !isHeld })}
    />
  );
}
