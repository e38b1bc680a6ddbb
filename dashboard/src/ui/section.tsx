import { ChevronRight } from "lucide-react";
import { type ComponentProps, type ReactNode, useId, useState } from "react";
import { cx } from "./cx";

const COLUMNS = "grid gap-x-12 gap-y-4 md:grid-cols-[minmax(0,20rem)_minmax(0,1fr)]";

/** One setting: its description on the left and its control on the right. */
export function Section({
  title,
  text,
  wide = false,
  children,
}: {
  title: string;
  text?: ReactNode;
  /** Whether the control is a table, which needs all of the width. */
  wide?: boolean;
  children: ReactNode;
}) {
  const id = useId();
  return (
    <section
      aria-labelledby={id}
      className={cx(
        "border-t border-line pt-5",
        wide ? "pb-1" : "px-5 pb-6 max-sm:px-4",
        !wide && COLUMNS,
      )}
    >
      <div className={cx(wide && "px-5 pb-3 max-sm:px-4")}>
        <h2 id={id} className="font-semibold">
          {title}
        </h2>
        {text && <p className="mt-0.5 max-w-prose text-sm text-muted">{text}</p>}
      </div>
      <div className="min-w-0">{children}</div>
    </section>
  );
}

/** A setting that few need, folded under its title. It starts unfolded if it is in use. */
export function FoldedSection({
  title,
  text,
  wide = false,
  isInUse,
  children,
}: ComponentProps<typeof Section> & { isInUse: boolean }) {
  const id = useId();
  // Turning the setting off must not fold it away.
  const [isOpen] = useState(isInUse);
  return (
    <section aria-labelledby={id} className="border-t border-line">
      <details open={isOpen}>
        <summary className="flex list-none items-center justify-between px-5 py-4 hover:text-accent max-sm:px-4 [&::-webkit-details-marker]:hidden">
          <h2 id={id} className="font-semibold">
            {title}
          </h2>
          <ChevronRight size={17} aria-hidden className="text-muted [[open]>summary>&]:rotate-90" />
        </summary>
        <div className={wide ? "pb-1" : cx("px-5 pb-2 max-sm:px-4", COLUMNS)}>
          <p className={cx("max-w-prose text-sm text-muted", wide && "px-5 pb-3 max-sm:px-4")}>
            {text}
          </p>
          <div className="min-w-0">{children}</div>
        </div>
      </details>
    </section>
  );
}
