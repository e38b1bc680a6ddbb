import type { CSSProperties, ReactNode } from "react";
import { cx } from "./cx";
import { Hint } from "./hint";

export type StatValue = {
  /** Unique within a sheet. */
  label: string;
  value: ReactNode;
  unit?: ReactNode;
  /** A line below the value. */
  note?: ReactNode;
  /** An explanation that opens on demand. */
  hint?: ReactNode;
};

const SIZES = {
  md: "text-[1.22rem]",
  lg: "text-[1.85rem] max-sm:text-[1.5rem]",
  xl: "text-[2.4rem] max-sm:text-[2rem]",
};

/** A labelled number. The value is `undefined` while it loads. */
export function Stat({
  label,
  value,
  unit,
  note,
  hint,
  size = "md",
  className,
}: StatValue & { size?: keyof typeof SIZES; className?: string }) {
  return (
    <div className={cx("min-w-0", className)}>
      <dt className="eyebrow flex min-h-5 items-center gap-1">
        <span className="min-w-0">{label}</span>
        {hint && <Hint name={label}>{hint}</Hint>}
      </dt>
      <dd className="mt-0.5">
        <span className={cx("figure", SIZES[size])}>
          {value === undefined ? (
            <span className="skeleton inline-block h-[0.8em] w-20 align-baseline" />
          ) : (
            value
          )}
        </span>
        {unit && value !== undefined && <span className="ml-1 text-sm text-muted">{unit}</span>}
        {note !== undefined && (
          <span className="block min-h-5 text-[0.82rem] text-muted">{note}</span>
        )}
      </dd>
    </div>
  );
}

/** More numbers than this wrap into rows of four. */
const ROW_MAX = 6;

/** Numbers side by side, separated by hairlines. */
export function StatSheet({ stats }: { stats: StatValue[] }) {
  const columns = stats.length <= ROW_MAX ? stats.length : 4;
  return (
    <dl
      style={{ "--columns": columns } as CSSProperties}
      className="panel grid grid-cols-2 gap-px overflow-hidden bg-line md:grid-cols-[repeat(var(--columns),minmax(0,1fr))]"
    >
      {stats.map((stat) => (
        <Stat
          key={stat.label}
          {...stat}
          className="bg-surface px-5 py-3.5 max-md:last:odd:col-span-2 max-sm:px-4"
        />
      ))}
    </dl>
  );
}
