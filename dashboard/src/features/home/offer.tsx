import type { Pool } from "@/api/types";
import { formatAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { home, schemes } from "@/lib/messages";
import { formatBasisPoints } from "@/lib/number";

/** What miners compare pools by. The columns are fixed, so that nothing moves when values arrive. */
export function Offer({ settings }: { settings: Pool["settings"] | undefined }) {
  const offered = settings?.schemes ?? [];
  const fees = offered.map(({ fee_bps }) => fee_bps);
  const [lowest, highest] = [Math.min(...fees), Math.max(...fees)];
  const fee = () =>
    lowest === highest
      ? formatBasisPoints(lowest)
      : home.offer.range(formatBasisPoints(lowest), formatBasisPoints(highest));
  const facts = [
    [home.stats.fee, fees.length > 0 && fee()],
    [
      home.stats.minimum,
      settings && `${formatAmount(settings.payout_threshold_atomic)} ${coin.symbol}`,
    ],
    [home.offer.schemes, offered.map(({ name }) => schemes.names[name] ?? name).join(", ")],
  ] as const;
  return (
    <dl className="mt-4 grid grid-cols-2 gap-x-4 gap-y-2 sm:grid-cols-[9rem_10rem_1fr]">
      {facts.map(([label, value]) => (
        <div key={label} className="max-sm:last:col-span-2">
          <dt className="eyebrow">{label}</dt>
          <dd className="font-semibold">{value || "–"}</dd>
        </div>
      ))}
    </dl>
  );
}
