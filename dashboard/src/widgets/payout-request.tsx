import { useQuery } from "@tanstack/react-query";
import { type MinerSettings, requestPayout } from "@/api/ownership";
import { minerQuery } from "@/api/queries";
import { useChange } from "@/api/settings-change";
import { formatAmount, formatShortAmount } from "@/lib/amount";
import { payoutRequest as messages } from "@/lib/messages/payout-request";
import { formatMoment } from "@/lib/time";
import { Button } from "@/ui/button";
import { ChangeNote } from "@/ui/change-note";
import { Problem, Warning } from "@/ui/form";

export type Terms = MinerSettings["payout_request"];

/** Lets an owner collect a balance below the minimum payout, or says why that is not possible. */
export function PayoutRequestForm({ address, terms }: { address: string; terms: Terms }) {
  const change = useChange(address, (_: null) => requestPayout(address));
  const miner = useQuery(minerQuery(address)).data;
  const isEarning = Number(miner?.immature_atomic) > 0 || Number(miner?.if_block_now_atomic) > 0;
  return (
    <div className="flex max-w-prose flex-col items-start gap-3">
      <p role="status">{describe(terms)}</p>
      {terms.state === "available" && (
        <>
          <p>{messages.remainder}</p>
          {isEarning && <Warning>{messages.earning}</Warning>}
          <Button kind="primary" onClick={() => change.send(null)}>
            {messages.submit}
          </Button>
        </>
      )}
      <Problem>{change.error}</Problem>
      {change.state !== "saved" && <ChangeNote change={change} />}
    </div>
  );
}

function describe(terms: Terms): string {
  const balance = formatAmount(terms.balance_atomic);
  const highest = formatShortAmount(terms.fee_max_atomic);
  switch (terms.state) {
    case "available":
      return terms.fee_atomic === null
        ? messages.withUnknownFee(balance, highest)
        : messages.withFee(balance, formatShortAmount(terms.fee_atomic), highest);
    case "too_small":
      if (terms.balance_atomic === "0") return messages.empty;
      return messages.tooSmall(balance, formatAmount(terms.minimum_atomic));
    case "too_soon":
      return messages.tooSoon(formatMoment(terms.next_at_ms ?? 0));
    default:
      return messages[terms.state];
  }
}
