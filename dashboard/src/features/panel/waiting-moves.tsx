// The changes by one operator for which funds wait, each with its confirmation and reversal.

import { useRead } from "@/api/panel";
import { waiting as messages } from "@/lib/messages/panel-undo";
import { Panel } from "@/ui/panel";
import { Moment } from "@/ui/when";
import { ChangeButton } from "./change";
import { isReversible, ReverseButton } from "./funds";
import { unbroken } from "./wording";

export function WaitingMoves() {
  const moves = useRead("/status").data?.waiting_moves ?? [];
  if (moves.length === 0) return null;
  return (
    <Panel title={messages.title} note={messages.note}>
      <ul className="divide-y divide-line">
        {moves.map(({ entry, text, until_ms }) => (
          <li key={entry.index} className="flex flex-wrap items-center gap-3 py-2">
            <div className="min-w-0 flex-1 basis-64 wrap-anywhere">
              <p className="first-letter:uppercase">{unbroken(text)}</p>
              <p className="text-sm text-muted">
                {entry.title} · {entry.author}: {entry.reason}
              </p>
              <p className="text-sm text-muted">
                {messages.until} <Moment at_ms={until_ms} />
              </p>
            </div>
            {isReversible(entry) && <ReverseButton index={entry.index} about={text} />}
            <ChangeButton
              path="/funds/confirm"
              {...messages.confirm}
              about={text}
              body={() => ({ index: entry.index })}
            />
          </li>
        ))}
      </ul>
    </Panel>
  );
}
