import type { ReactNode } from "react";
import { cx } from "./cx";
import { Stat, type StatValue } from "./stat";

/** A card with one large figure, and details below it. A page has one primary card. */
export function FigureCard({
  isPrimary = false,
  className,
  children,
  ...figure
}: StatValue & { isPrimary?: boolean; className?: string; children?: ReactNode }) {
  return (
    <section
      aria-label={figure.label}
      className={cx(
        "panel flex min-w-0 flex-col gap-3 px-5 py-4 max-sm:gap-2 max-sm:px-4 max-sm:py-3",
        isPrimary && "panel-primary",
        className,
      )}
    >
      <dl>
        <Stat {...figure} size={isPrimary ? "xl" : "lg"} />
      </dl>
      {children}
    </section>
  );
}

/** The parts of a figure, one to a line. */
export function Breakdown({ rows }: { rows: readonly { label: string; value: ReactNode }[] }) {
  return (
    <dl className="flex flex-col gap-0.5 text-sm">
      {rows.map(({ label, value }) => (
        <div key={label} className="flex items-baseline justify-between gap-3">
          <dt className="text-muted">{label}</dt>
          <dd className="text-right">{value}</dd>
        </div>
      ))}
    </dl>
  );
}
