import { useQuery } from "@tanstack/react-query";
import { accountEarningsQuery } from "@/api/account-overview";
import { overview as messages } from "@/lib/messages/overview";
import { EarningsPanel } from "../groups/earnings-panel";
import { RecentPayouts } from "./payouts";

/** What an account's addresses earned and were paid lately. */
export default function History() {
  return (
    <div className="grid gap-5 max-sm:gap-4 lg:grid-cols-[2fr_3fr]">
      <EarningsPanel query={useQuery(accountEarningsQuery)} note={messages.earningsNote} />
      <RecentPayouts />
    </div>
  );
}
