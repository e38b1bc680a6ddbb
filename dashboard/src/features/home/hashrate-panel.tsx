import { useQuery } from "@tanstack/react-query";
import { blockCountsQuery, poolSeriesQuery } from "@/api/queries";
import { home } from "@/lib/messages";
import { useRange } from "@/ui/chart/range";
import { blockMarkers } from "@/ui/pool/markers";
import { RatePanel } from "@/ui/pool/rate-chart";

export function HashratePanel() {
  const { step, length_ms } = useRange();
  const series = useQuery(poolSeriesQuery(step, length_ms));
  const blocks = useQuery(blockCountsQuery(step, length_ms));
  return <RatePanel title={home.chart} query={series} markers={blockMarkers(blocks.data)} />;
}
