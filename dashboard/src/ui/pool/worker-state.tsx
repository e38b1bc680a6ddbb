import { workerStates as messages } from "@/lib/messages/workers";
import { formatDuration, SPAN } from "@/lib/time";
import type { WorkerState as WorkerStateName } from "@/lib/worker";
import { State, type Tone } from "../badge";
import { useNow } from "../when";

const TONES: Record<WorkerStateName, Tone> = {
  ok: "good",
  low: "warn",
  offline: "bad",
  banned: "bad",
};

/** A fast worker is offline by then. The pool waits longer for a slow one, which may be unlucky. */
const QUIET_AFTER_MS = 5 * SPAN.MINUTE;

export function WorkerState({
  state,
  lastShare_ms = null,
  detail = messages.details[state],
}: {
  state: WorkerStateName;
  lastShare_ms?: number | null;
  detail?: string;
}) {
  const now = useNow();
  const quiet_ms = now - (lastShare_ms ?? now);
  if ((state === "ok" || state === "low") && quiet_ms >= QUIET_AFTER_MS) {
    return (
      <State tone="warn" className="max-sm:!whitespace-normal">
        {messages.quiet(formatDuration(quiet_ms))}
      </State>
    );
  }
  return (
    <span title={detail}>
      <State tone={TONES[state]}>{messages.names[state]}</State>
    </span>
  );
}
