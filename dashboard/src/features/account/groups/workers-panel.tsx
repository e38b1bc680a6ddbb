import { useInfiniteQuery } from "@tanstack/react-query";
import { useState } from "react";
import { useAction } from "@/api/action";
import { type AddressScope, accountWorkersQuery, clearWorkers, type Group } from "@/api/groups";
import { useIsReadOnly } from "@/api/private";
import { groups as messages } from "@/lib/messages/groups";
import { SPAN } from "@/lib/time";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { SelectField, TextField } from "@/ui/field";
import { Form } from "@/ui/form";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { useWorkerList } from "@/ui/pool/worker-list";
import { Segmented } from "@/ui/segmented";
import { useDebounced } from "./debounced";
import { WorkersTable } from "./workers-table";

const { workers: strings, clear } = messages;
const SORTS = ["all", "active", "offline", "cleared"] as const;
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
  const [typed, setTyped] = useState("");
  const [only, setOnly] = useState<(typeof SORTS)[number]>("all");
  const search = useDebounced(typed.trim());
  const filter = { ...(search !== "" && { search }), ...(only !== "all" && { only }) };
  const query = useInfiniteQuery(
    accountWorkersQuery({ ...within, ...filter, ...(group !== undefined && { group }) }),
  );
  const list = useWorkerList(query);
  const canClear = !useIsReadOnly() && group === undefined;
  const unfiltered = group ? strings.noneInGroup : strings.noneYet;
  const actions = (
    <>
      <div className="max-sm:w-full">
        <TextField
          type="search"
          label={strings.search}
          labelHidden
          placeholder={strings.search}
          maxLength={64}
          value={typed}
          onChange={(event) => setTyped(event.target.value)}
        />
      </div>
      <Segmented
        label={strings.show}
        value={only}
        options={SORTS.map((sort) => [sort, strings.sorts[sort]] as const)}
        onChange={setOnly}
      />
      {canClear && <ClearOld within={within} />}
    </>
  );
  return (
    <Panel title={strings.title} actions={actions} flush>
      <Loaded query={query} skeleton={<RowsSkeleton rows={3} cells={1} />}>
        {() => {
          if (list.workers.length > 0 || query.hasNextPage)
            return <WorkersTable list={list} groups={groups} />;
          return (
            <Empty title={strings.none}>
              {Object.keys(filter).length > 0 ? strings.noneFound : unfiltered}
            </Empty>
          );
        }}
      </Loaded>
    </Panel>
  );
}

function ClearOld({ within }: { within: AddressScope }) {
  const [isOpen, setOpen] = useState(false);
  const [silent_ms, setSilent] = useState(7 * SPAN.DAY);
  const action = useAction(() => clearWorkers(within, silent_ms), { onDone: () => setOpen(false) });
  return (
    <>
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
    </>
  );
}
