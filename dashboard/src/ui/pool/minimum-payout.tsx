import type { FormEvent } from "react";
import type { MinimumPayout } from "@/api/minimum-payout";
import type { MinerSettings } from "@/api/ownership";
import { formatAmount, parseAmount, parseAtomic, plainAmount } from "@/lib/amount";
import { feePart } from "@/lib/fee";
import { settings as messages, numbers } from "@/lib/messages";
import { formatPercent } from "@/lib/number";
import { Button } from "../button";
import { ChangeNote } from "../change-note";
import { TextField } from "../field";

const { threshold } = messages;

/** The owner's minimum payout, with the network fee that it implies. */
export function MinimumPayoutForm({
  settings,
  typed,
  onType,
  change,
  feePayer,
  networkFee,
}: MinimumPayout & { settings: MinerSettings }) {
  const own = parseAtomic(settings.payout_threshold_atomic);
  const minimum = parseAtomic(settings.pool_payout_threshold_atomic) ?? 0n;
  const text = typed ?? plainAmount(own ?? minimum);
  const read = parseAmount(text);
  const amount = typeof read === "bigint" ? read : null;
  const problem = problemOf(read, minimum, parseAtomic(settings.payout_threshold_max_atomic));
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (amount !== null && problem === undefined) change.send(amount.toString());
  };
  const inForce =
    own === null ? threshold.pool(formatAmount(minimum)) : threshold.own(formatAmount(own));
  const part = feePayer === "miners" && amount !== null ? feePart(networkFee, amount) : null;
  const ownFee = part ? threshold.fee(formatPart(part)) : "";
  return (
    <form onSubmit={submit} noValidate className="flex flex-col items-start gap-3">
      <div className="w-full max-w-80">
        <TextField
          label={threshold.label}
          inputMode="decimal"
          autoComplete="off"
          value={text}
          error={typed === null ? change.error : (problem ?? change.error)}
          hint={`${inForce} ${feePayer === "pool" ? threshold.poolPays : ownFee}`}
          onChange={(event) => onType(event.target.value)}
        />
      </div>
      <div className="flex flex-wrap items-center gap-x-3 gap-y-2">
        <Button kind="primary" type="submit" disabled={typed === null || problem !== undefined}>
          {messages.change.save}
        </Button>
        {own !== null && <Button onClick={() => change.send(null)}>{threshold.usePool}</Button>}
        <ChangeNote change={change} />
      </div>
    </form>
  );
}

function problemOf(
  read: ReturnType<typeof parseAmount>,
  minimum: bigint,
  maximum: bigint | null,
): string | undefined {
  if (read === null) return threshold.bad;
  if (typeof read !== "bigint") return numbers.twoReadings(...read);
  if (maximum !== null && read > maximum) return threshold.high(formatAmount(maximum));
  return read < minimum ? threshold.low(formatAmount(minimum)) : undefined;
}

/** A tiny part keeps its first significant digit, so that it never reads as no fee. */
function formatPart(part: number): string {
  return formatPercent(part, part < 1e-4 ? { digits: Math.ceil(-Math.log10(part)) - 2 } : {});
}
