// The input for the fee recipients: an address and a share per row.

import { recipients as messages } from "@/lib/messages/panel-finance";
import { Button } from "@/ui/button";
import { TextField } from "@/ui/field";
import { Problem } from "@/ui/form";
import { type Recipient, recipientRows } from "./setting-fields";

export function RecipientsInput({
  hint,
  text,
  error,
  onChange,
}: {
  hint: string | undefined;
  text: string;
  error: string | undefined;
  onChange: (text: string) => void;
}) {
  const rows = recipientRows(text);
  const set = (all: Recipient[]) => onChange(JSON.stringify(all));
  const replace = (at: number, row: Recipient) => set(rows.map((old, i) => (i === at ? row : old)));
  return (
    <div className="grid gap-3">
      <p className="text-sm text-muted">{hint}</p>
      {rows.map(([address, percent], at) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: the rows are controlled and have no identity
        <div key={at} className="grid items-end gap-3 sm:grid-cols-[1fr_8rem_auto]">
          <TextField
            label={messages.address(at + 1)}
            autoCapitalize="none"
            spellCheck={false}
            value={address}
            onChange={(event) => replace(at, [event.target.value, percent])}
          />
          <TextField
            label={messages.share(at + 1)}
            inputMode="decimal"
            value={percent}
            onChange={(event) => replace(at, [address, event.target.value])}
          />
          <Button
            kind="quiet"
            aria-label={messages.removeOne(at + 1)}
            onClick={() => set(rows.filter((_, i) => i !== at))}
          >
            {messages.remove}
          </Button>
        </div>
      ))}
      <Problem>{error}</Problem>
      <div>
        <Button onClick={() => set([...rows, ["", rows.length === 0 ? "100" : ""]])}>
          {messages.add}
        </Button>
      </div>
    </div>
  );
}
