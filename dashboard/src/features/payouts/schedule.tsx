import type { Pool } from "@/api/types";
import { formatAmount, formatShortAmount, sumAtomic } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { payouts } from "@/lib/messages";
import { formatDuration } from "@/lib/time";
import { StatSheet } from "@/ui/stat";
import { useNow, When } from "@/ui/when";

/** The payout schedule and the minimum balance. */
export function Schedule({ pool, isIdle }: { pool: Pool | undefined; isIdle?: boolean }) {
  const { schedule } = payouts;
  const settings = pool?.settings;
  const next = pool?.payouts.next_earliest_at_ms;
  const isDue = useNow() >= (next ?? 0);
  // With an empty queue, the next payout may be a block away.
  const now = pool?.payouts.queue.miners === 0 ? "–" : schedule.now;
  const due = isDue ? now : <When at_ms={next} />;
  const isStopped = isIdle || Boolean(pool?.payouts.paused_reason);
  const open = pool?.payouts.open_payouts ?? [];
  const sending = sumAtomic(open.map((payout) => payout.transfer_atomic));
  const payees = open.reduce((sum, payout) => sum + payout.payees, 0);
  const queue = pool?.payouts.queue;
  return (
    <StatSheet
      stats={[
        {
          label: schedule.threshold,
          value: pool && formatAmount(settings?.payout_threshold_atomic),
          unit: coin.symbol,
          note: settings ? schedule.feePayer[settings.network_fee_payer] : "",
        },
        {
          label: schedule.interval,
          value: pool && (settings ? formatDuration(settings.payout_interval_ms) : "–"),
        },
        { label: schedule.next, value: pool && (isStopped ? "–" : due) },
        open.length === 0
          ? { label: schedule.open, value: pool && schedule.none }
          : sending === null
            ? { label: schedule.open, value: schedule.queueNote(payees) }
            : { label: schedule.open, value: formatShortAmount(sending), unit: coin.symbol },
        queue?.amount_atomic === null
          ? { label: schedule.queue, value: schedule.queueNote(queue.miners), note: "" }
          : {
              label: schedule.queue,
              value: queue && formatShortAmount(queue.amount_atomic),
              unit: coin.symbol,
              note: queue ? schedule.queueNote(queue.miners) : "",
            },
      ]}
    />
  );
}

/** What the pool has paid to miners, in coins or in a currency, and what it still owes them. */
export function Totals({ pool }: { pool: Pool | undefined }) {
  const accounts = pool?.accounts;
  const paid = accounts && sumAtomic([accounts.paid_atomic, accounts.sold_atomic]);
  return (
    <span className="block max-sm:min-h-[3lh]">
      {accounts?.miners_atomic
        ? payouts.hiddenTotal(formatShortAmount(accounts.miners_atomic))
        : payouts.totals(formatShortAmount(paid), formatShortAmount(accounts?.liabilities_atomic))}
    </span>
  );
}
