import { type FormEvent, useEffect, useRef, useState } from "react";
import { retireWorker, setLabel } from "@/api/ownership";
import { type Change, useChange } from "@/api/settings-change";
import { common, settings as messages } from "@/lib/messages";
import { textErrorMessage } from "@/lib/text-error";
import { Button } from "@/ui/button";
import { ChangeNote } from "@/ui/change-note";
import { cx } from "@/ui/cx";
import { TextField } from "@/ui/field";

/** A worker and its label, which is edited in place. An offline worker can be retired. */
export function LabelRow({
  address,
  worker,
  wholeName,
  label,
  isOffline,
}: {
  address: string;
  worker: string;
  /** Set if `worker` is shortened, because it may be a password. */
  wholeName: string | undefined;
  label: string;
  isOffline: boolean;
}) {
  const { labels } = messages;
  const [isOpen, setOpen] = useState(false);
  const change = useChange(
    address,
    (text: string) => setLabel(address, worker, text),
    () => setOpen(false),
  );
  const retirement = useChange(address, (name: string) => retireWorker(address, name));
  const edit = useFocusBack(isOpen);
  return (
    <tr>
      <td data-label={labels.columns.worker} data-headline translate="no">
        {worker}
        {wholeName && <span className="block text-sm text-muted">{wholeName}</span>}
      </td>
      <td data-label={labels.columns.label} className={cx("w-2/3", isOpen && "max-sm:!block")}>
        {isOpen ? (
          <Editor
            worker={worker}
            label={label}
            change={change}
            onCancel={() => {
              change.forget();
              setOpen(false);
            }}
          />
        ) : (
          <span className="inline-flex flex-wrap items-center gap-x-3">
            <span className={label ? "[overflow-wrap:anywhere]" : "text-muted"}>
              {label || labels.none}
            </span>
            <ChangeNote change={change} />
            {retirement.state === "unknown" && <ChangeNote change={retirement} />}
            {retirement.error && (
              <span role="alert" className="text-sm text-bad">
                {retirement.error}
              </span>
            )}
          </span>
        )}
      </td>
      <td data-align="right">
        {!isOpen && (
          <span className="flex justify-end gap-2 max-sm:w-full">
            {isOffline && (
              <Button
                aria-label={labels.retireNamed(worker)}
                aria-busy={retirement.state === "saving"}
                className="min-h-9 max-sm:flex-1"
                onClick={() => retirement.send(worker)}
              >
                {labels.retire}
              </Button>
            )}
            <Button
              ref={edit}
              aria-label={labels.editNamed(worker)}
              className="min-h-9 max-sm:flex-1"
              onClick={() => {
                change.forget();
                setOpen(true);
              }}
            >
              {labels.edit}
            </Button>
          </span>
        )}
      </td>
    </tr>
  );
}

/** Returns the focus to the edit button when editing ends. */
function useFocusBack(isOpen: boolean) {
  const button = useRef<HTMLButtonElement>(null);
  const was = useRef(false);
  useEffect(() => {
    if (was.current && !isOpen) button.current?.focus();
    was.current = isOpen;
  }, [isOpen]);
  return button;
}

function Editor({
  worker,
  label,
  change,
  onCancel,
}: {
  worker: string;
  label: string;
  change: Change<string>;
  onCancel: () => void;
}) {
  const [typed, setTyped] = useState(label);
  const problem = textErrorMessage(typed);
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (problem === undefined) change.send(typed.trim());
  };
  return (
    <form onSubmit={submit} noValidate className="flex flex-wrap items-start gap-2 text-left">
      <div className="min-w-48 flex-1">
        <TextField
          label={messages.labels.field(worker)}
          labelHidden
          // The user has just chosen to edit.
          autoFocus
          autoComplete="off"
          value={typed}
          error={problem ?? change.error}
          onChange={(event) => {
            setTyped(event.target.value);
            if (change.state !== "saving") change.forget();
          }}
          onKeyDown={(event) => event.key === "Escape" && onCancel()}
        />
      </div>
      <Button kind="primary" type="submit" aria-busy={change.state === "saving"}>
        {change.state === "saving" ? messages.change.saving : messages.change.save}
      </Button>
      <Button onClick={onCancel}>{common.cancel}</Button>
    </form>
  );
}
