import { useQuery } from "@tanstack/react-query";
import { accountPayoutsQuery, accountSeriesQuery } from "@/api/account-overview";
import { overview as messages } from "@/lib/messages/overview";
import { useRange } from "@/ui/chart/range";
import { payoutMarkers } from "@/ui/pool/markers";
import { RatePanel } from "@/ui/pool/rate-chart";

/** The hashrate of all addresses, with their recent payouts. */
export function AccountChart() {
  const { step, length_ms } = useRange();
  const series = useQuery(accountSeriesQuery(step, length_ms));
  const markers = payoutMarkers(useQuery(accountPayoutsQuery).data?.items ?? []);
  return (
    <RatePanel title={messages.chart} note={messages.chartNote} query={series} markers={markers} />
  );
}
