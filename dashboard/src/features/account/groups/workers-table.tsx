import { Link } from "@tanstack/react-router";
import { Pencil } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useAction } from "@/api/action";
import { type AccountWorker, changeWorkers, type Group } from "@/api/groups";
import { useIsReadOnly } from "@/api/private";
import { shortAddress } from "@/lib/address";
import { miner } from "@/lib/messages";
import { groups as messages } from "@/lib/messages/groups";
import { formatHashrate, formatPercent } from "@/lib/number";
import { refusedOf } from "@/lib/worker";
import { IconButton } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { TextField } from "@/ui/field";
import { Form } from "@/ui/form";
import { WorkerState } from "@/ui/pool/worker-state";
import { TableHead } from "@/ui/table-head";
import { When } from "@/ui/when";
import { useAddresses } from "./addresses";
import { CHECKBOX, SelectionBar } from "./selection-bar";

const words = messages.workers;
const columns = { ...miner.workers.columns, ...messages.columns };
const HEAD = [
  { name: columns.worker },
  { name: columns.group },
  { name: columns.state },
  { name: columns.rate, isNumber: true },
  { name: columns.refused, isNumber: true },
  { name: columns.last, isNumber: true },
];

const keyOf = (worker: AccountWorker) => `${worker.address}/${worker.name}`;
const nameOf = (worker: AccountWorker) => worker.name || messages.unnamed;

export function WorkersTable({ workers, groups }: { workers: AccountWorker[]; groups: Group[] }) {
  const [keys, setKeys] = useState<ReadonlySet<string>>(new Set());
  const [named, setNamed] = useState<AccountWorker | null>(null);
  const canChange = !useIsReadOnly();
  const hasSeveral = useAddresses().length > 1;
  // What a search has put out of sight is not changed.
  const selected = workers.filter((worker) => keys.has(keyOf(worker)));
  const select = (next: AccountWorker[]) => setKeys(new Set(next.map(keyOf)));
  const toggle = (worker: AccountWorker, isOn: boolean) =>
    select(isOn ? [...selected, worker] : selected.filter((other) => other !== worker));
  return (
    <>
      {canChange && (
        <SelectionBar workers={workers} selected={selected} groups={groups} onSelect={select} />
      )}
      <table className="table">
        <TableHead columns={HEAD} />
        <tbody>
          {workers.map((worker) => (
            <Row key={keyOf(worker)} worker={worker} groups={groups}>
              {canChange && (
                <input
                  type="checkbox"
                  className={CHECKBOX}
                  aria-label={words.select(nameOf(worker))}
                  checked={keys.has(keyOf(worker))}
                  onChange={(event) => toggle(worker, event.target.checked)}
                />
              )}
              <Names worker={worker} withAddress={hasSeveral} />
              {canChange && (
                <IconButton
                  label={words.rename(nameOf(worker))}
                  className="-my-1.5 max-sm:ml-auto"
                  onClick={() => setNamed(worker)}
                >
                  <Pencil size={14} aria-hidden />
                </IconButton>
              )}
            </Row>
          ))}
        </tbody>
      </table>
      <Dialog
        open={named !== null}
        onClose={() => setNamed(null)}
        title={named ? words.rename(nameOf(named)) : ""}
      >
        {named && <NameForm worker={named} onDone={() => setNamed(null)} />}
      </Dialog>
    </>
  );
}

function Row({
  worker,
  groups,
  children,
}: {
  worker: AccountWorker;
  groups: Group[];
  children: ReactNode;
}) {
  return (
    <tr>
      <td data-headline>
        <div className="flex w-full items-center gap-3 text-left">{children}</div>
      </td>
      <td data-label={columns.group} className="[overflow-wrap:anywhere]">
        {groups.find(({ id }) => id === worker.group)?.name ?? "–"}
      </td>
      <td data-label={columns.state}>
        <WorkerState state={worker.state} detail={worker.state_detail} />
      </td>
      <td data-label={columns.rate} data-align="right">
        {formatHashrate(worker.hashrate)}
      </td>
      <td data-label={columns.refused} data-align="right">
        {formatPercent(refusedOf(worker.shares, worker.rejects).part)}
      </td>
      <td data-label={columns.last} data-align="right">
        <When at_ms={worker.last_share_at_ms} />
      </td>
    </tr>
  );
}

function Names({ worker, withAddress }: { worker: AccountWorker; withAddress: boolean }) {
  const { address, name, private_name, label } = worker;
  const below = [private_name && nameOf(worker), label, withAddress && shortAddress(address)];
  return (
    <div translate="no" className="min-w-0 [overflow-wrap:anywhere]">
      <Link
        to="/miner/$address/$worker"
        params={{ address, worker: name }}
        className="font-semibold hover:text-accent hover:underline"
      >
        {private_name ?? nameOf(worker)}
      </Link>
      <p className="text-[0.82rem] font-normal text-muted">{below.filter(Boolean).join(" · ")}</p>
    </div>
  );
}

function NameForm({ worker, onDone }: { worker: AccountWorker; onDone: () => void }) {
  const [name, setName] = useState(worker.private_name ?? "");
  const save = useAction(() => changeWorkers([worker], { private_name: name }), { onDone });
  return (
    <Form action={save} submit={messages.save} onSubmit={() => save.run()}>
      <TextField
        label={words.privateName}
        hint={words.privateHint}
        maxLength={64}
        value={name}
        onChange={(event) => setName(event.target.value)}
      />
    </Form>
  );
}
