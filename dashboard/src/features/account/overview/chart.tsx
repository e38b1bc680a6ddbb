import { useQuery } from "@tanstack/react-query";
import { accountPayoutsQuery, accountSeriesQuery } from "@/api/account-overview";
import { useRange } from "@/ui/chart/range";
import { payoutMarkers } from "@/ui/pool/markers";
import { LoadedRateChart } from "@/ui/pool/rate-chart";

/** As many as the API lists for an account. */
const PAYOUTS_MAX = 10;

/** The hashrate of all addresses, with their recent payouts. */
export function AccountChart() {
  const { step, length_ms } = useRange();
  const series = useQuery(accountSeriesQuery(step, length_ms));
  const payouts = useQuery(accountPayoutsQuery).data?.items ?? [];
  const markers = payoutMarkers(payouts, payouts.length >= PAYOUTS_MAX);
  return <LoadedRateChart query={series} markers={markers} />;
}
