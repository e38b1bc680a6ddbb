import type { Pool } from "@/api/types";
import { formatAmount } from "@/lib/amount";
import { home, schemes } from "@/lib/messages";
import { formatBasisPoints } from "@/lib/number";
import { providerNames } from "@/lib/sale";

/** The pool's terms. Their space is reserved to avoid a layout shift. */
export function Terms({ settings }: { settings: Pool["settings"] | undefined }) {
  return (
    <p className="mt-2 min-h-[2lh] max-w-[34rem] text-muted max-sm:min-h-[3lh]">
      {settings && termsOf(settings).join(" · ")}
    </p>
  );
}

function termsOf(settings: NonNullable<Pool["settings"]>): string[] {
  const { terms } = home;
  const fees = settings.schemes.map(({ fee_bps }) => fee_bps);
  const [lowest, highest] = [Math.min(...fees), Math.max(...fees)];
  return [
    lowest === highest
      ? terms.fee(formatBasisPoints(lowest))
      : terms.fees(formatBasisPoints(lowest), formatBasisPoints(highest)),
    settings.schemes.map(({ name }) => schemes.names[name] ?? name).join(", "),
    terms.minimum(formatAmount(settings.payout_threshold_atomic)),
    terms.anonymous,
    ...(settings.has_gateways ? [terms.fiat(providerNames(settings))] : []),
  ];
}
