import type { Pool } from "@/api/types";
import { formatAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { payouts, rules, schemes } from "@/lib/messages";
import { formatBasisPoints, formatCount, toNumber } from "@/lib/number";
import { formatDuration } from "@/lib/time";
import { StatSheet } from "@/ui/stat";

/** The current values of the rules. */
export function CurrentValues({ pool }: { pool: Pool | undefined }) {
  const settings = pool?.settings;
  const fees = settings?.schemes.map((offered) => ({
    label: `${schemes.names[offered.name] ?? offered.name}`,
    value: formatBasisPoints(offered.fee_bps),
  }));
  const window = toNumber(pool?.window.blocks_of_work_max);
  const hasWindow = settings?.schemes.some(({ name }) => name === "pplns");
  return (
    <section aria-label={rules.now}>
      <StatSheet
        stats={[
          ...(fees ?? [{ label: "PPLNS", value: undefined }]),
          ...(hasWindow
            ? [{ label: rules.windowLabel, value: formatCount(window), unit: rules.windowUnit }]
            : []),
          {
            label: payouts.schedule.threshold,
            value: pool && formatAmount(settings?.payout_threshold_atomic),
            unit: coin.symbol,
          },
          {
            label: payouts.schedule.interval,
            value: pool && (settings ? formatDuration(settings.payout_interval_ms) : "–"),
          },
        ]}
      />
    </section>
  );
}
