import { CircleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { cx } from "./cx";

/** A full-width message that needs the reader's attention. */
export function Banner({ tone, children }: { tone: "bad" | "warn"; children: ReactNode }) {
  const isBad = tone === "bad";
  return (
    <div
      role="status"
      className={cx(
        "flex gap-2.5 rounded-lg border-l-4 px-4 py-2.5 max-sm:px-3",
        isBad ? "border-bad bg-bad-soft" : "border-warn bg-warn-soft",
      )}
    >
      <CircleAlert
        size={17}
        aria-hidden
        className={cx("mt-[0.2rem] shrink-0", isBad ? "text-bad" : "text-warn")}
      />
      <div className="min-w-0 flex-1">{children}</div>
    </div>
  );
}
