import type { ButtonHTMLAttributes, ComponentProps } from "react";
import { cx } from "./cx";

type Kind = "primary" | "plain" | "quiet" | "danger";

/** Button styles, also for links that look like buttons. */
export function buttonClass(kind: Kind = "plain", extra?: string): string {
  return cx(
    "inline-flex min-h-10 items-center justify-center gap-2 rounded-lg px-3.5 text-sm font-medium",
    "transition-colors disabled:opacity-55 disabled:cursor-not-allowed aria-busy:cursor-progress whitespace-nowrap",
    kind === "primary" && "bg-accent text-accent-ink hover:opacity-90",
    kind === "plain" && "border border-line-strong bg-surface hover:bg-raised",
    kind === "quiet" && "text-muted hover:bg-raised hover:text-ink",
    kind === "danger" && "border border-bad bg-surface text-bad hover:bg-bad-soft",
    extra,
  );
}

export function Button({
  kind = "plain",
  className,
  type = "button",
  ...rest
}: ComponentProps<"button"> & { kind?: Kind }) {
  return <button type={type} className={buttonClass(kind, className)} {...rest} />;
}

/** An icon-only button with a name for screen readers. */
export function IconButton({
  label,
  className,
  children,
  ...rest
}: ButtonHTMLAttributes<HTMLButtonElement> & { label: string }) {
  return (
    <button
      type="button"
      aria-label={label}
      title={label}
      className={cx(
        "inline-grid size-9 shrink-0 place-items-center rounded-lg text-muted hover:bg-raised hover:text-ink",
        className,
      )}
      {...rest}
    >
      {children}
    </button>
  );
}
