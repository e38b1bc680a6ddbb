import type { ReactNode } from "react";

/** The values at the pointer. `at` is its position from 0 to 1; the box opens towards the middle. */
export function Tooltip({
  at,
  title,
  children,
}: {
  at: number;
  title: string;
  children: ReactNode;
}) {
  const offset = `calc(${Math.min(at, 1 - at) * 100}% + 0.6rem)`;
  return (
    <div
      aria-hidden
      style={at < 0.5 ? { left: offset } : { right: offset }}
      className="pointer-events-none absolute top-3 z-10 rounded-lg border border-line-strong bg-surface px-3 py-2 text-[0.83rem] whitespace-nowrap text-ink shadow-lg"
    >
      <p className="text-muted">{title}</p>
      {children}
    </div>
  );
}
