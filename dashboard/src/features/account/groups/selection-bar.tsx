import { useRef, useState } from "react";
import { useAction } from "@/api/action";
import { type AccountWorker, changeWorkers, type Group, type WorkersChange } from "@/api/groups";
import { groups as messages } from "@/lib/messages/groups";
import { formatCount } from "@/lib/number";
import { Button } from "@/ui/button";
import { SelectField } from "@/ui/field";
import { Problem } from "@/ui/form";

const strings = messages.workers;
const BY_PREFIX = "prefix";

export const CHECKBOX = "size-5 shrink-0 cursor-pointer accent-accent";

type Props = {
  workers: AccountWorker[];
  selected: AccountWorker[];
  groups: Group[];
  onSelect: (workers: AccountWorker[]) => void;
};

/** Bulk actions for the selected workers. */
export function SelectionBar({ workers, selected, groups, onSelect }: Props) {
  const [target, setTarget] = useState("");
  const all = useRef<HTMLInputElement>(null);
  const action = useAction((change: WorkersChange) => changeWorkers(selected, change), {
    onDone: () => {
      onSelect([]);
      // The button that has the focus disappears with the selection.
      all.current?.focus();
    },
  });
  const isNone = selected.length === 0;
  const areCleared = workers.some((worker) => worker.is_cleared);
  const move = () =>
    action.run(target === BY_PREFIX ? { by_prefix: true } : { group: Number(target) });
  return (
    <div className="flex flex-wrap items-center gap-x-4 gap-y-1 border-b border-line bg-raised px-5 py-2 text-sm max-sm:px-4 max-sm:py-0">
      <label className="flex min-h-10 cursor-pointer items-center gap-3">
        <input
          ref={all}
          type="checkbox"
          className={CHECKBOX}
          checked={!isNone && selected.length === workers.length}
          onChange={(event) => onSelect(event.target.checked ? workers : [])}
        />
        {strings.selectAll}
      </label>
      <span role="status" className="mr-auto font-medium">
        {!isNone && strings.selected(formatCount(selected.length))}
      </span>
      {!isNone && (
        <div className="grid grid-cols-[minmax(0,14rem)_auto_auto] gap-2 max-sm:pb-2">
          <SelectField
            label={strings.moveTo}
            labelHidden
            value={target}
            onChange={(event) => setTarget(event.target.value)}
          >
            <option value="">{strings.choose}</option>
            {groups.map(({ id, name }) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
            <option value={BY_PREFIX}>{strings.byPrefix}</option>
          </SelectField>
          <Button disabled={target === ""} onClick={move}>
            {strings.move}
          </Button>
          <Button onClick={() => action.run({ is_cleared: !areCleared })}>
            {areCleared ? strings.restore : strings.clear}
          </Button>
        </div>
      )}
      <div className="w-full empty:hidden">
        <Problem>{action.error}</Problem>
      </div>
    </div>
  );
}
