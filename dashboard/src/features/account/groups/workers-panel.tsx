import { useInfiniteQuery } from "@tanstack/react-query";
import { useState } from "react";
import { useAction } from "@/api/action";
import { type AddressScope, accountWorkersQuery, clearWorkers, type Group } from "@/api/groups";
import { useIsReadOnly } from "@/api/private";
import { groups as messages } from "@/lib/messages/groups";
import { SPAN } from "@/lib/time";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { SelectField } from "@/ui/field";
import { Form } from "@/ui/form";
import { useWorkerFilter, WorkerList } from "@/widgets/worker-list";
import { WorkersTable } from "./workers-table";

const { workers: strings, clear } = messages;
const IDLE_PERIODS = [
  [SPAN.HOUR, clear.spans.HOUR],
  [SPAN.DAY, clear.spans.DAY],
  [7 * SPAN.DAY, clear.spans.WEEK],
  [30 * SPAN.DAY, clear.spans.MONTH],
] as const;

/** The workers of one group, or of all. */
export function WorkersPanel({
  groups,
  group,
  within,
}: {
  groups: Group[];
  group: number | undefined;
  within: AddressScope;
}) {
  const { filter, controls } = useWorkerFilter(["active", "offline", "cleared"]);
  const query = useInfiniteQuery(
    accountWorkersQuery({ ...within, ...filter, ...(group !== undefined && { group }) }),
  );
  const canClear = !useIsReadOnly() && group === undefined;
  const unfiltered = group ? strings.noneInGroup : strings.noneYet;
  return (
    <section aria-label={strings.title} className="panel min-w-0">
      {/* Unlike in a Panel, the controls wrap one by one, so the search stays beside the title. */}
      <header className="flex flex-wrap items-center gap-2 border-b border-line px-5 py-3 max-sm:px-4 max-sm:py-2">
        <h2 className="mr-auto pr-2 text-[1.02rem] font-semibold">{strings.title}</h2>
        {controls}
      </header>
      <WorkerList query={query} filter={filter} emptyText={unfiltered}>
        {(list) => <WorkersTable list={list} groups={groups} />}
      </WorkerList>
      {/* The arriving rows would push it down. */}
      {canClear && !query.isPending && <ClearOld within={within} />}
    </section>
  );
}

function ClearOld({ within }: { within: AddressScope }) {
  const [isOpen, setOpen] = useState(false);
  const [silent_ms, setSilent] = useState(7 * SPAN.DAY);
  const action = useAction(() => clearWorkers(within, silent_ms), { onDone: () => setOpen(false) });
  return (
    <div className="border-t border-line px-5 py-3 max-sm:px-4">
      <Button onClick={() => setOpen(true)}>{clear.title}</Button>
      <Dialog open={isOpen} onClose={() => setOpen(false)} title={clear.title}>
        <Form action={action} submit={strings.clear} onSubmit={() => action.run()}>
          <SelectField
            label={clear.silent}
            hint={clear.text}
            value={silent_ms}
            onChange={(event) => setSilent(Number(event.target.value))}
          >
            {IDLE_PERIODS.map(([length_ms, name]) => (
              <option key={name} value={length_ms}>
                {name}
              </option>
            ))}
          </SelectField>
        </Form>
      </Dialog>
    </div>
  );
}
