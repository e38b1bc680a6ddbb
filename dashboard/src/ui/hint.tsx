import { Info } from "lucide-react";
import type { ReactNode } from "react";
import { common } from "@/lib/messages";
import { Popover } from "./popover";

/**
 * A definition beside a number. It opens by click, touch or key, because not everyone can hover.
 */
export function Hint({ name, children }: { name: string; children: ReactNode }) {
  return (
    <Popover
      label={name || common.whatIs(name)}
      button={<Info size={13} aria-hidden />}
      buttonLabel={common.whatIs(name)}
      className="-m-1.5 inline-grid size-7 shrink-0 place-items-center rounded-full text-muted hover:text-ink"
    >
      <div className="max-w-64">{children}</div>
    </Popover>
  );
}
