import {
  Ban,
  CircleAlert,
  CircleCheck,
  CircleDashed,
  CircleX,
  Hourglass,
  type LucideIcon,
} from "lucide-react";
import type { ReactNode } from "react";
import { cx } from "./cx";

export type Tone = "good" | "busy" | "warn" | "bad" | "off" | "none";

const LOOK = {
  good: { icon: CircleCheck, className: "text-good" },
  busy: { icon: Hourglass, className: "text-muted" },
  warn: { icon: CircleAlert, className: "text-warn" },
  bad: { icon: CircleX, className: "text-bad" },
  off: { icon: Ban, className: "text-muted" },
  none: { icon: CircleDashed, className: "text-muted" },
};

/** Shows a state as text, icon and colour, so that it never depends on only one of them. */
export function State({
  tone,
  icon: Icon = LOOK[tone].icon,
  children,
  className,
}: {
  tone: Tone;
  icon?: LucideIcon;
  children: ReactNode;
  className?: string;
}) {
  return (
    <span
      className={cx(
        "inline-flex items-center gap-1.5 whitespace-nowrap font-medium",
        LOOK[tone].className,
        className,
      )}
    >
      <Icon size={15} aria-hidden className="shrink-0" />
      {children}
    </span>
  );
}

/** A small label that is not a state. */
export function Tag({ children }: { children: ReactNode }) {
  return (
    <span className="inline-block rounded-md border border-line px-1.5 py-0.5 text-[0.78rem] leading-4 text-muted whitespace-nowrap">
      {children}
    </span>
  );
}
