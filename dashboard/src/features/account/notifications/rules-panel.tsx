import { useQuery } from "@tanstack/react-query";
import { Trash2 } from "lucide-react";
import { useState } from "react";
import { useAction } from "@/api/action";
import { type Group, groupsQuery } from "@/api/groups";
import {
  type NoticeRule,
  type NoticeSwitch,
  notificationSettingsQuery,
  setRule,
} from "@/api/notifications";
import { shortAddress } from "@/lib/address";
import { notices } from "@/lib/messages/notifications";
import { State } from "@/ui/badge";
import { Button, IconButton } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { Problem } from "@/ui/form";
import { Panel } from "@/ui/panel";
import { useAddresses } from "../groups/addresses";
import { kindName, limitLabel } from "./kinds";
import { RuleForm } from "./rule-form";

const messages = notices.rules;

/** Overrides of notification kinds for an address, a group or a worker. */
export function RulesPanel({ kinds, rules }: { kinds: NoticeSwitch[]; rules: NoticeRule[] }) {
  const [isAdding, setAdding] = useState(false);
  const groups = useQuery(groupsQuery()).data?.items ?? [];
  const first = kinds.find(({ kind }) => kind === "worker_silent");
  const add = useAddresses().length > 0 && (
    <Button onClick={() => setAdding(true)}>{messages.add}</Button>
  );
  return (
    <Panel title={messages.title} note={messages.note} actions={add} flush>
      {rules.length === 0 && <p className="px-5 py-4 text-muted max-sm:px-4">{messages.none}</p>}
      <ul className="divide-y divide-line">
        {rules.map((rule) => (
          <Rule key={JSON.stringify(rule)} rule={rule} groups={groups} />
        ))}
      </ul>
      <Dialog open={isAdding} onClose={() => setAdding(false)} title={messages.add}>
        {first && (
          <RuleForm first={first} kinds={kinds} groups={groups} onDone={() => setAdding(false)} />
        )}
      </Dialog>
    </Panel>
  );
}

function subjectOf({ address, worker, group }: NoticeRule, groups: Group[]): string {
  if (!address)
    return `${messages.scopes.group} ${groups.find(({ id }) => id === group)?.name ?? ""}`;
  if (typeof worker === "string")
    return `${messages.scopes.worker} ${worker} · ${shortAddress(address)}`;
  return `${messages.scopes.address} ${shortAddress(address)}`;
}

function Rule({ rule, groups }: { rule: NoticeRule; groups: Group[] }) {
  const { kind, is_on, percent } = rule;
  const remove = useAction(() => setRule({ ...rule, is_on: null }), {
    refresh: notificationSettingsQuery.queryKey,
  });
  const name =
    is_on && percent ? `${kindName(kind)}, ${limitLabel(kind, percent)}` : kindName(kind);
  const subject = subjectOf(rule, groups);
  return (
    <li className="flex items-center gap-3 px-5 py-2.5 max-sm:px-4">
      <div className="min-w-0 flex-1">
        <p className="font-medium">{name}</p>
        <p className="text-sm text-muted">{subject}</p>
        <Problem>{remove.error}</Problem>
      </div>
      <State tone={is_on ? "good" : "off"}>{is_on ? messages.on : messages.off}</State>
      <IconButton label={messages.remove(`${name}, ${subject}`)} onClick={() => remove.run()}>
        <Trash2 size={16} aria-hidden />
      </IconButton>
    </li>
  );
}
