import { type FormEvent, useState } from "react";
import { type CreatedToken, createToken, type NewToken } from "@/api/ownership";
import { useChange } from "@/api/settings-change";
import { poolNow } from "@/lib/clock";
import { settings as messages } from "@/lib/messages";
import { textErrorMessage } from "@/lib/text-error";
import { SPAN } from "@/lib/time";
import { isKnownWorkerName } from "@/lib/token";
import { Button } from "@/ui/button";
import { ChangeNote } from "@/ui/change-note";
import { SelectField, TextField } from "@/ui/field";

const LIFETIME_DAYS = { never: null, month: 30, quarter: 90, year: 365 } as const;
type Lifetime = keyof typeof LIFETIME_DAYS;
const BLANK = { label: "", worker: "", lasts: "never" as Lifetime };

/** Creates a token and passes it to the parent to display. */
export function TokenForm({
  address,
  onMade,
}: {
  address: string;
  onMade: (created: CreatedToken & { worker: string | null }) => void;
}) {
  const { tokens } = messages;
  const [fields, setFields] = useState(BLANK);
  const change = useChange(
    address,
    (token: NewToken) =>
      createToken(address, token).then((created) => ({ ...created, worker: token.worker ?? null })),
    (created) => {
      setFields(BLANK);
      if (created) onMade(created);
    },
  );
  const write = (change_: Partial<typeof BLANK>) => {
    setFields({ ...fields, ...change_ });
    change.forget();
  };
  const worker = fields.worker.trim();
  const errors = {
    label: textErrorMessage(fields.label),
    worker: worker === "" || isKnownWorkerName(worker) ? undefined : tokens.badWorker,
  };
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (errors.label || errors.worker) return;
    const days = LIFETIME_DAYS[fields.lasts];
    change.send({
      label: fields.label.trim(),
      worker: worker || null,
      expires_at_ms: days === null ? null : Math.round(poolNow() + days * SPAN.DAY),
    });
  };
  return (
    <form onSubmit={submit} noValidate className="border-t border-line px-5 py-4 max-sm:px-4">
      <h3 className="mb-2 font-medium">{tokens.add}</h3>
      <div className="grid items-start gap-3 sm:grid-cols-3">
        <TextField
          label={tokens.label}
          hint={tokens.labelHint}
          error={errors.label}
          autoComplete="off"
          value={fields.label}
          onChange={(event) => write({ label: event.target.value })}
        />
        <TextField
          label={tokens.worker}
          hint={tokens.workerHint}
          error={errors.worker}
          autoComplete="off"
          autoCapitalize="none"
          spellCheck={false}
          value={fields.worker}
          onChange={(event) => write({ worker: event.target.value })}
        />
        <SelectField
          label={tokens.lasts}
          value={fields.lasts}
          onChange={(event) => write({ lasts: event.target.value as Lifetime })}
        >
          {Object.entries(tokens.spans).map(([span, name]) => (
            <option key={span} value={span}>
              {name}
            </option>
          ))}
        </SelectField>
      </div>
      {change.error && (
        <p role="alert" className="mt-2 text-sm text-bad">
          {change.error}
        </p>
      )}
      <div className="mt-3 flex flex-wrap items-center gap-x-3 gap-y-2">
        <Button kind="primary" type="submit">
          {tokens.make}
        </Button>
        <ChangeNote change={change} unknown={`${messages.change.unknown} ${tokens.unknown}`} />
      </div>
    </form>
  );
}
