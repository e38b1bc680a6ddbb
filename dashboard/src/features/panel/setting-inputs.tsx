// The inputs of some settings, side by side.

import { SelectField, TextField } from "@/ui/field";
import { Problem } from "@/ui/form";
import { Options } from "./parts";
import {
  choicesOf,
  durationText,
  type Field,
  type PoolSettings,
  type Typed,
  textOf,
} from "./setting-fields";
import { RecipientsInput } from "./setting-recipients";

const SPANS: Record<string, string> = {
  address: "md:col-span-2",
  recipients: "col-span-full",
  some_of: "col-span-full",
};

export function Inputs({
  fields,
  before = {},
  typed,
  errors,
  onChange,
}: {
  fields: Field[];
  /** The values of the fields that were not edited. */
  before?: PoolSettings;
  typed: Typed;
  errors: Typed;
  onChange: (typed: Typed) => void;
}) {
  return (
    <div className="grid gap-4 sm:grid-cols-2 md:grid-cols-3">
      {fields.map((field) => (
        <div key={field.key} className={SPANS[field.input.kind]}>
          <Input
            field={field}
            text={typed[field.key] ?? textOf(field, before)}
            error={errors[field.key]}
            onChange={(text) => onChange({ ...typed, [field.key]: text })}
          />
        </div>
      ))}
    </div>
  );
}

function Input({
  field,
  text,
  error,
  onChange,
}: {
  field: Field;
  text: string;
  error: string | undefined;
  onChange: (text: string) => void;
}) {
  const choices = choicesOf(field);
  const { label, hint } = field;
  if (field.input.kind === "recipients")
    return <RecipientsInput hint={hint} text={text} error={error} onChange={onChange} />;
  if (!choices)
    return (
      <TextField
        label={label}
        hint={[durationText(field, text), hint].filter(Boolean).join(". ")}
        error={error}
        inputMode={["address", "hashrate", "text"].includes(field.input.kind) ? "text" : "decimal"}
        autoCapitalize="none"
        spellCheck={false}
        value={text}
        onChange={(event) => onChange(event.target.value)}
      />
    );
  if (field.input.kind !== "some_of")
    return (
      <SelectField
        label={label}
        hint={hint}
        error={error}
        value={text}
        onChange={(event) => onChange(event.target.value)}
      >
        <Options names={choices} />
      </SelectField>
    );
  const chosen = text.split(",");
  const toggled = (value: string) =>
    chosen.includes(value) ? chosen.filter((other) => other !== value) : [...chosen, value];
  return (
    <fieldset className="flex flex-wrap gap-x-4">
      <legend className="mb-1 text-sm font-medium">{label}</legend>
      {Object.entries(choices).map(([value, title]) => (
        <label key={value} className="flex min-h-10 items-center gap-1.5">
          <input
            type="checkbox"
            className="size-4 accent-accent"
            checked={chosen.includes(value)}
            onChange={() => onChange(toggled(value).join())}
          />
          {title}
        </label>
      ))}
      {hint && <p className="w-full text-sm text-muted">{hint}</p>}
      <Problem>{error}</Problem>
    </fieldset>
  );
}
