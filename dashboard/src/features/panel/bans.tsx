// The bans of all nodes, and those of the node that serves the page.

import { useList } from "@/api/panel";
import { columns } from "@/lib/messages/panel";
import { bans as messages } from "@/lib/messages/panel-miners";
import { Tag } from "@/ui/badge";
import { Panel } from "@/ui/panel";
import { When } from "@/ui/when";
import { BanMinerButtons, BanNetworkButton } from "./ban-buttons";
import { ChangeButton } from "./change";
import { Code, MinerLink } from "./parts";
import { type Column, List, Table } from "./table";

type Ban = {
  miner: string | null;
  worker?: string | null;
  network?: string | null;
  ip?: string | null;
  reason: string;
  until_ms: number;
};

const nameOf = ({ ip, network, miner, worker }: Ban) =>
  ip ?? network ?? [miner, worker].filter((part) => typeof part === "string").join(".");

const COLUMNS: Column<Ban>[] = [
  {
    name: messages.who,
    cell: (ban) => (ban.miner ? <MinerLink address={ban.miner} /> : <Code>{nameOf(ban)}</Code>),
  },
  { name: columns.worker, cell: (ban) => ban.worker ?? <Tag>{messages.allWorkers}</Tag> },
  { name: columns.reason, cell: (ban) => ban.reason },
  { name: columns.until, cell: (ban) => <When at_ms={ban.until_ms} /> },
  {
    name: columns.actions,
    isNumber: true,
    cell: (ban) => (
      <ChangeButton
        path="/bans/lift"
        label={messages.lift}
        about={nameOf(ban)}
        body={() => ({
          miner: ban.miner,
          worker: ban.worker ?? null,
          network: ban.network ?? null,
          ip: ban.ip ?? null,
        })}
      />
    ),
  },
];

/** All bans, or those of one address. */
export function Bans({ address }: { address?: string }) {
  const isMeant = (ban: Ban) => address === undefined || ban.miner === address;
  const list = useList("/bans", {}, (page): Ban[] => page.bans.filter(isMeant));
  // Every page repeats these.
  const broad: Ban[] = list.first?.broad.filter(isMeant) ?? [];
  const here: Ban[] = list.first?.of_this_node.filter(isMeant) ?? [];
  const actions = address ? <BanMinerButtons address={address} /> : <BanNetworkButton />;
  return (
    <>
      <Panel title={messages.title} actions={actions} flush>
        <List
          list={{ ...list, data: list.data && [...broad, ...list.data] }}
          empty={messages.none}
          keyOf={nameOf}
          columns={COLUMNS}
        />
      </Panel>
      {here.length > 0 && (
        <Panel title={messages.local} flush>
          <Table rows={here} keyOf={nameOf} columns={COLUMNS} />
        </Panel>
      )}
    </>
  );
}
