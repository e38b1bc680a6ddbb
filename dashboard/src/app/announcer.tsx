import { announcement } from "@/api/live";
import { useStore } from "@/api/store";
import { formatShortAmount } from "@/lib/amount";
import { connection } from "@/lib/messages";
import { formatCount } from "@/lib/number";

/** Announces found blocks and confirmed payouts to screen readers. */
export function Announcer() {
  const news = useStore(announcement);
  let words = "";
  if (news?.kind === "block" && news.block.status === "maturing") {
    words = connection.blockFound(formatCount(news.block.height));
  }
  if (news?.kind === "payout" && news.payout.status === "confirmed") {
    const { transfer_atomic, payees } = news.payout;
    words = connection.payoutSent(formatShortAmount(transfer_atomic), payees);
  }
  return (
    <div aria-live="polite" className="sr-only">
      {words}
    </div>
  );
}
