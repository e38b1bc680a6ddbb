import {
  type InputHTMLAttributes,
  type ReactNode,
  type SelectHTMLAttributes,
  type TextareaHTMLAttributes,
  useId,
} from "react";
import { cx } from "./cx";

const BOX =
  "min-h-10 w-full min-w-0 rounded-lg border bg-surface px-3 text-[0.95rem] placeholder:text-muted disabled:opacity-60";

type Common = { label: string; hint?: ReactNode; error?: ReactNode; labelHidden?: boolean };

function Frame({
  id,
  label,
  hint,
  error,
  labelHidden,
  children,
}: Common & { id: string; children: ReactNode }) {
  return (
    <div className="min-w-0">
      <label
        htmlFor={id}
        className={cx("mb-1 block text-sm font-medium", labelHidden && "sr-only")}
      >
        {label}
      </label>
      {children}
      {error ? (
        <p id={`${id}-note`} role="alert" className="mt-1 text-sm text-bad">
          {error}
        </p>
      ) : (
        hint && (
          <p id={`${id}-note`} className="mt-1 text-sm text-muted">
            {hint}
          </p>
        )
      )}
    </div>
  );
}

/** A text input with its label and error message. */
export function TextField({
  label,
  hint,
  error,
  labelHidden = false,
  className,
  ...rest
}: Common & InputHTMLAttributes<HTMLInputElement>) {
  const id = useId();
  return (
    <Frame id={id} label={label} hint={hint} error={error} labelHidden={labelHidden}>
      <input
        id={id}
        aria-invalid={error ? true : undefined}
        aria-describedby={error || hint ? `${id}-note` : undefined}
        className={cx(BOX, error ? "border-bad" : "border-line-strong", className)}
        {...rest}
      />
    </Frame>
  );
}

export function TextArea({
  label,
  hint,
  ...rest
}: Pick<Common, "label" | "hint"> & TextareaHTMLAttributes<HTMLTextAreaElement>) {
  const id = useId();
  return (
    <Frame id={id} label={label} hint={hint}>
      <textarea
        id={id}
        aria-describedby={hint ? `${id}-note` : undefined}
        className={cx(BOX, "block border-line-strong py-2")}
        {...rest}
      />
    </Frame>
  );
}

/** A native select, which works best on every device. */
export function SelectField({
  label,
  hint,
  error,
  labelHidden = false,
  children,
  className,
  ...rest
}: Common & SelectHTMLAttributes<HTMLSelectElement>) {
  const id = useId();
  return (
    <Frame id={id} label={label} hint={hint} error={error} labelHidden={labelHidden}>
      <select
        id={id}
        aria-invalid={error ? true : undefined}
        aria-describedby={error || hint ? `${id}-note` : undefined}
        className={cx(BOX, "pr-8", error ? "border-bad" : "border-line-strong", className)}
        {...rest}
      >
        {children}
      </select>
    </Frame>
  );
}

/** A checkbox that takes effect when its form is submitted. */
export function CheckField({
  name,
  label,
  isOn,
  onChange,
}: {
  name?: string;
  label: string;
  isOn: boolean;
  onChange: (isOn: boolean) => void;
}) {
  return (
    <label className="flex min-h-7 cursor-pointer items-center gap-2 text-sm">
      <input
        type="checkbox"
        name={name}
        checked={isOn}
        onChange={(event) => onChange(event.target.checked)}
        className="size-4 shrink-0 accent-accent"
      />
      {label}
    </label>
  );
}
