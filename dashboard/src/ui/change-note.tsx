import { CircleHelp } from "lucide-react";
import type { Change } from "@/api/settings-change";
import { common, settings as messages } from "@/lib/messages";
import { State } from "./badge";

/** The outcome of a change, unless it is shown beside its field. */
export function ChangeNote({
  change,
  unknown = messages.change.unknown,
}: {
  change: Pick<Change<never>, "state" | "note">;
  unknown?: string;
}) {
  return (
    <div role="status" className="empty:hidden">
      {change.state === "saving" && (
        <span className="text-sm text-muted">{messages.change.saving}</span>
      )}
      {change.state === "saved" && <State tone="good">{common.saved}</State>}
      {change.state === "unknown" && (
        <p className="flex items-start gap-2 text-sm text-warn">
          <CircleHelp size={16} aria-hidden className="mt-0.5 shrink-0" />
          <span>
            {unknown} {change.note}
          </span>
        </p>
      )}
    </div>
  );
}
