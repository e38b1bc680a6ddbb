// Who is refused: by all nodes, and by the one that serves the page.

import { useList } from "@/api/panel";
import { columns, miners as words } from "@/lib/messages/panel";
import { SPAN } from "@/lib/time";
import { TextField } from "@/ui/field";
import { Panel } from "@/ui/panel";
import { When } from "@/ui/when";
import { ChangeButton } from "./change";
import { Code, MinerLink } from "./parts";
import { type Column, List, Table } from "./table";
import { durationOf } from "./units";

type Ban = {
  miner: string | null;
  worker: string | null;
  ip?: string | null;
  reason: string;
  until_ms: number;
};

const nameOf = ({ ip, miner, worker }: Ban) => ip ?? `${miner}.${worker}`;

const COLUMNS: Column<Ban>[] = [
  {
    name: words.who,
    cell: (ban) => (ban.miner ? <MinerLink address={ban.miner} /> : <Code>{ban.ip}</Code>),
  },
  { name: columns.worker, cell: (ban) => ban.worker },
  { name: columns.reason, cell: (ban) => ban.reason },
  { name: columns.until, cell: (ban) => <When at_ms={ban.until_ms} /> },
  {
    name: columns.actions,
    isNumber: true,
    cell: (ban) => (
      <ChangeButton
        path="/bans/lift"
        label={words.lift}
        about={nameOf(ban)}
        body={() => ({ miner: ban.miner, worker: ban.worker, ip: ban.ip ?? null })}
      />
    ),
  },
];

/** All bans, or those of one address. */
export function Bans({ address }: { address?: string }) {
  const isMeant = (ban: Ban) => address === undefined || ban.miner === address;
  const list = useList("/bans", {}, (page): Ban[] => page.bans.filter(isMeant));
  const here: Ban[] = list.first?.of_this_node.filter(isMeant) ?? [];
  const ban = address && (
    <ChangeButton
      path="/bans"
      {...words.ban}
      about={address}
      kind="danger"
      isPublic
      body={(field) => ({
        address,
        worker: field("worker"),
        duration_ms: durationOf(field("hours"), SPAN.HOUR),
      })}
    >
      <TextField name="worker" label={columns.worker} required autoCapitalize="none" />
      <TextField name="hours" label={words.hours} required inputMode="decimal" defaultValue="24" />
    </ChangeButton>
  );
  return (
    <>
      <Panel title={words.bans} actions={ban} flush>
        <List list={list} empty={words.noBans} keyOf={nameOf} columns={COLUMNS} />
      </Panel>
      {here.length > 0 && (
        <Panel title={words.bansHere} flush>
          <Table rows={here} keyOf={nameOf} columns={COLUMNS} />
        </Panel>
      )}
    </>
  );
}
