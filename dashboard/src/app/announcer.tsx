import { announcement } from "@/api/live";
import { useStore } from "@/api/store";
import { formatShortAmount } from "@/lib/amount";
import { connection } from "@/lib/messages";
import { formatCount } from "@/lib/number";

/** Announces found blocks and confirmed payouts to screen readers. */
export function Announcer() {
  const update = useStore(announcement);
  let messages = "";
  if (update?.kind === "block" && update.block.status === "maturing") {
    messages = connection.blockFound(formatCount(update.block.height));
  }
  // A pool that hides its miners publishes no amount.
  if (update?.kind === "payout" && update.payout.transfer_atomic !== null) {
    const { status, transfer_atomic, payees } = update.payout;
    if (status === "confirmed") {
      messages = connection.payoutSent(formatShortAmount(transfer_atomic), payees);
    }
  }
  return (
    <div aria-live="polite" className="sr-only">
      {messages}
    </div>
  );
}
