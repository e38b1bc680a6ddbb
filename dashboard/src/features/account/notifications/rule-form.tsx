import { type QueryClient, useInfiniteQuery, useQueryClient } from "@tanstack/react-query";
import { useId, useState } from "react";
import { useAction } from "@/api/action";
import { accountWorkersQuery, type Group } from "@/api/groups";
import { type NoticeSwitch, notificationSettingsQuery, setRule } from "@/api/notifications";
import { useDebounced } from "@/lib/debounced";
import { notices } from "@/lib/messages/notifications";
import { trimmed } from "@/lib/typed";
import { SelectField, TextField } from "@/ui/field";
import { Form } from "@/ui/form";
import { Segmented } from "@/ui/segmented";
import { Switch } from "@/ui/switch";
import { AddressOptions, useAddresses } from "../groups/addresses";
import { kindName, LimitField } from "./kinds";

const messages = notices.rules;
/** A short name such as "1" is a part of many others. */
const SEARCHED_PAGES_MAX = 10;

type Subject = {
  scope: "address" | "group" | "worker";
  address: string;
  group: number;
  worker: string;
};
type Rule = Parameters<typeof setRule>[0];
type Props = { first: NoticeSwitch; kinds: NoticeSwitch[]; groups: Group[]; onDone: () => void };

/** A new exception starts as the opposite of the account's setting. */
const opposite = (set: NoticeSwitch) => ({ ...set, is_on: !set.is_on });

export function RuleForm({ first, kinds, groups, onDone }: Props) {
  const [firstAddress = ""] = useAddresses();
  const [set, setSet] = useState(opposite(first));
  const [typed, setTyped] = useState<Subject>({
    scope: "worker",
    address: firstAddress,
    group: 0,
    worker: "",
  });
  const queryClient = useQueryClient();
  const save = useAction(async (rule: Rule) => setRule(await withWorkerName(queryClient, rule)), {
    onDone,
    refresh: notificationSettingsQuery.queryKey,
  });
  const { kind, is_on, percent, finest } = set;
  const { address, worker } = typed;
  const group = typed.group || (groups[0]?.id ?? 0);
  const scope = finest === "worker" ? typed.scope : "address";
  const subject = { address: { address }, group: { group }, worker: { address, worker } }[scope];
  const scopes = (["worker", "group", "address"] as const).filter(
    (one) => one !== "group" || groups.length > 0,
  );
  const choose = (name: string) =>
    setSet(opposite(kinds.find((one) => one.kind === name) ?? first));
  return (
    <Form
      action={save}
      submit={notices.save}
      onSubmit={() => save.run({ kind, is_on, percent, ...subject })}
    >
      <SelectField
        label={messages.kind}
        value={kind}
        onChange={(event) => choose(event.target.value)}
      >
        {kinds
          .filter((one) => one.finest !== "account")
          .map((one) => (
            <option key={one.kind} value={one.kind}>
              {kindName(one.kind)}
            </option>
          ))}
      </SelectField>
      {finest === "worker" && (
        <div className="w-fit">
          <Segmented
            label={messages.scope}
            value={scope}
            options={scopes.map((one) => [one, messages.scopes[one]] as const)}
            onChange={(next) => setTyped({ ...typed, scope: next })}
          />
        </div>
      )}
      <SubjectFields subject={{ ...typed, scope, group }} groups={groups} onChange={setTyped} />
      <Switch
        label={messages.send}
        isOn={is_on}
        isBusy={false}
        onChange={(isOn) => setSet({ ...set, is_on: isOn })}
      />
      {is_on && percent !== null && (
        <LimitField
          kind={kind}
          percent={percent}
          onChange={(next) => setSet({ ...set, percent: next })}
        />
      )}
    </Form>
  );
}

/**
 * The lists show a worker's private name, and a rule needs the name under which it mines. The search
 * returns only what those lists show, so it confirms no guess at a name from a password.
 */
async function withWorkerName(queryClient: QueryClient, rule: Rule): Promise<Rule> {
  const { address, worker } = rule;
  if (!address || !worker) return rule;
  const search = trimmed(worker);
  const { pages } = await queryClient.fetchInfiniteQuery({
    ...accountWorkersQuery({ address, search }),
    pages: SEARCHED_PAGES_MAX,
    staleTime: 0,
  });
  const found = pages.flatMap(({ items }) => items);
  const [only, another] = found.filter(({ private_name }) => private_name === search);
  const isPrivate = only && !another && !found.some(({ name }) => name === search);
  return isPrivate ? { ...rule, worker: only.name } : rule;
}

type Fields = { subject: Subject; onChange: (subject: Subject) => void };

function SubjectFields({ subject, groups, onChange }: Fields & { groups: Group[] }) {
  if (subject.scope === "group") {
    return (
      <SelectField
        label={messages.scopes.group}
        value={subject.group}
        onChange={(event) => onChange({ ...subject, group: Number(event.target.value) })}
      >
        {groups.map(({ id, name }) => (
          <option key={id} value={id}>
            {name}
          </option>
        ))}
      </SelectField>
    );
  }
  return (
    <>
      <SelectField
        label={messages.scopes.address}
        value={subject.address}
        onChange={(event) => onChange({ ...subject, address: event.target.value })}
      >
        <AddressOptions />
      </SelectField>
      {subject.scope === "worker" && <WorkerField subject={subject} onChange={onChange} />}
    </>
  );
}

/** An address may have thousands of workers, so only those matching the input are suggested. */
function WorkerField({ subject, onChange }: Fields) {
  const list = useId();
  const search = useDebounced(subject.worker);
  const found = useInfiniteQuery(
    accountWorkersQuery({ address: subject.address, search, limit: 20 }),
  );
  return (
    <>
      <TextField
        label={messages.scopes.worker}
        list={list}
        autoCapitalize="none"
        spellCheck={false}
        maxLength={64}
        required
        value={subject.worker}
        onChange={(event) => onChange({ ...subject, worker: event.target.value })}
      />
      <datalist id={list}>
        {found.data?.pages[0]?.items.map(({ name, private_name }) => (
          <option key={name} value={name}>
            {private_name}
          </option>
        ))}
      </datalist>
    </>
  );
}
