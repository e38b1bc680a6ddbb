import { Link } from "@tanstack/react-router";
import { Plus } from "lucide-react";
import { useState } from "react";
import type { Group, GroupFigures } from "@/api/groups";
import { useIsReadOnly } from "@/api/private";
import { shortAddress } from "@/lib/address";
import { groups as words } from "@/lib/messages/groups";
import { formatCount, formatHashrate, formatPercent } from "@/lib/number";
import { refusedOf } from "@/lib/worker";
import { State, Tag } from "@/ui/badge";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { Panel } from "@/ui/panel";
import { TableHead } from "@/ui/table-head";
import { GroupForm } from "./group-form";

const { columns } = words;

export function GroupsPanel({ groups }: { groups: Group[] }) {
  const [isMaking, setMaking] = useState(false);
  const make = !useIsReadOnly() && (
    <Button kind="primary" onClick={() => setMaking(true)}>
      <Plus size={16} aria-hidden /> {words.form.make}
    </Button>
  );
  return (
    <Panel title={words.title} note={words.note} actions={make} flush>
      <table className="table">
        <TableHead
          columns={[
            { name: columns.group },
            { name: columns.working },
            { name: columns.rate, isNumber: true },
            { name: columns.shares, isNumber: true },
            { name: columns.refused, isNumber: true },
          ]}
        />
        <tbody>
          {groups.map((group) => (
            <Row key={group.id} group={group} />
          ))}
        </tbody>
      </table>
      <Dialog open={isMaking} onClose={() => setMaking(false)} title={words.form.make}>
        <GroupForm onDone={() => setMaking(false)} />
      </Dialog>
    </Panel>
  );
}

function Row({ group }: { group: Group }) {
  const { workers, hashrate, shares, rejects } = group.figures;
  return (
    <tr>
      <td data-headline>
        <span className="flex flex-wrap items-center gap-x-2 gap-y-1 text-left">
          <Link
            to="."
            search={{ group: group.id }}
            className="link min-h-6 font-semibold [overflow-wrap:anywhere]"
          >
            {group.name}
          </Link>
          <Prefixes group={group} />
        </span>
      </td>
      <td data-label={columns.working}>
        <Working workers={workers} />
      </td>
      <td data-label={columns.rate} data-align="right">
        {formatHashrate(hashrate)}
      </td>
      <td data-label={columns.shares} data-align="right">
        {formatCount(shares)}
      </td>
      <td data-label={columns.refused} data-align="right">
        {formatPercent(refusedOf(shares, rejects).part)}
      </td>
    </tr>
  );
}

export function Prefixes({ group }: { group: Group }) {
  return group.prefixes.map(({ text, address }) => (
    <Tag key={`${address} ${text}`}>
      <span
        translate="no"
        className="whitespace-normal font-normal [overflow-wrap:anywhere]"
      >{`${address ? `${shortAddress(address)} ` : ""}${text}*`}</span>
    </Tag>
  ));
}

export function Working({ workers: { active, offline } }: { workers: GroupFigures["workers"] }) {
  const [withSome, withNone] =
    offline === 0 ? (["good", "none"] as const) : (["warn", "bad"] as const);
  return (
    <State tone={active > 0 ? withSome : withNone}>
      {words.outOf(formatCount(active), formatCount(active + offline))}
    </State>
  );
}
