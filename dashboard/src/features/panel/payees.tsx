// A payout's payees and state.

import type { Schemas } from "@/api/panel";
import { columns, payouts as messages } from "@/lib/messages/panel";
import { State } from "@/ui/badge";
import { Amount } from "@/ui/pool/amount";
import { MinerLink } from "./parts";
import { Table } from "./table";

const TONES = {
  reserved: "busy",
  signed: "busy",
  confirmed: "good",
  released: "off",
  abandoned: "bad",
} as const;

/** Largest first, with full addresses, because an attacker can imitate both ends of one. */
export function Payees({ transfers }: { transfers: readonly Schemas["Transfer"][] }) {
  const rows = [...transfers].sort((a, b) =>
    Number(BigInt(b.debit_atomic) - BigInt(a.debit_atomic)),
  );
  return (
    <Table
      rows={rows}
      keyOf={(row) => row.address}
      columns={[
        { name: columns.address, cell: (row) => <MinerLink address={row.address} isWhole /> },
        {
          name: messages.debit,
          isNumber: true,
          cell: (row) => <Amount atomic={row.debit_atomic} />,
        },
        {
          name: messages.transfer,
          isNumber: true,
          cell: (row) => <Amount atomic={row.transfer_atomic} />,
        },
      ]}
    />
  );
}

export function PayoutState({ payout }: { payout: Schemas["PayoutSummary"] }) {
  if (payout.awaits_approval) return <State tone="warn">{messages.waits}</State>;
  return <State tone={TONES[payout.status]}>{messages.states[payout.status]}</State>;
}
