import { type ReactNode, useState } from "react";
import type { OwnReferral } from "@/api/incentives";
import { formatShortAmount } from "@/lib/amount";
import { poolNow } from "@/lib/clock";
import { referral as messages } from "@/lib/messages/incentives";
import { formatDay, formatMoment } from "@/lib/time";
import { TextField } from "../field";
import { Form } from "../form";

/** Describes a referral to the referred miner. */
export function describeBinding(binding: NonNullable<OwnReferral["binding"]>): string {
  const format = binding.ends_at_ms > poolNow() ? messages.bound : messages.wasBound;
  return format(formatDay(binding.last_day), formatShortAmount(binding.commission_atomic));
}

/** Submits the code as entered; the node parses and validates it. */
export function BindForm({
  invitation,
  until_ms,
  action,
  children,
}: {
  invitation: string | null;
  until_ms: number;
  action: { isBusy: boolean; error: string | undefined; run: (code: string) => void };
  children?: ReactNode;
}) {
  const [code, setCode] = useState(invitation ?? "");
  return (
    <Form
      action={action}
      submit={messages.bind}
      onSubmit={() => action.run(code)}
      className="max-w-[28rem]"
    >
      {children}
      <TextField
        label={messages.field}
        hint={messages.until(formatMoment(until_ms))}
        required
        autoComplete="off"
        autoCapitalize="none"
        spellCheck={false}
        value={code}
        onChange={(event) => setCode(event.target.value)}
      />
    </Form>
  );
}
