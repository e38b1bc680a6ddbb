import { useMutation } from "@tanstack/react-query";
import { isOutcomeUnknown } from "@/api/client";
import { closeAllSessions, closeSession } from "@/api/ownership";
import type { Session } from "@/api/session";
import { settings as messages } from "@/lib/messages";
import { formatAhead, SPAN } from "@/lib/time";
import { State } from "@/ui/badge";
import { Button } from "@/ui/button";
import { useNow } from "@/ui/when";

/** Screen readers are notified only near the end, not every minute. */
const ANNOUNCE_AT_MINUTES = [1, 5];

/** The session's remaining time, and the buttons that end it. */
export function SessionBar({ address, session }: { address: string; session: Session }) {
  const end = useMutation({ mutationFn: () => closeSession(address) });
  const endAll = useMutation({ mutationFn: () => closeAllSessions(address) });
  // Ticks every second; the session's expiry uses this browser's clock.
  useNow();
  const left_ms = session.ends_at_ms - Date.now();
  const ends =
    left_ms < SPAN.MINUTE ? messages.session.endsSoon : messages.session.ends(formatAhead(left_ms));
  const minutes = Math.ceil(left_ms / SPAN.MINUTE);
  return (
    <section
      aria-label={messages.session.label}
      className="flex flex-wrap items-center justify-between gap-x-6 gap-y-2 px-5 py-4 max-sm:px-4"
    >
      <div>
        <State tone="good" className="!whitespace-normal">
          {messages.session.proved}
        </State>
        <p className="text-sm text-muted">{ends}</p>
        <p role="status" className="sr-only">
          {ANNOUNCE_AT_MINUTES.includes(minutes) ? ends : ""}
        </p>
      </div>
      <div className="flex flex-wrap gap-2">
        <Button onClick={() => end.mutate()}>{messages.session.end}</Button>
        <Button aria-busy={endAll.isPending} onClick={() => !endAll.isPending && endAll.mutate()}>
          {messages.session.endAll}
        </Button>
      </div>
      {endAll.error && (
        <p role="alert" className="w-full text-sm text-bad">
          {isOutcomeUnknown(endAll.error) ? messages.session.notEnded : endAll.error.message}
        </p>
      )}
    </section>
  );
}
