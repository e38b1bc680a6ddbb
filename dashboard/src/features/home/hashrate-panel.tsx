import { useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";
import { poolSeriesQuery, recentBlocksQuery } from "@/api/queries";
import { home } from "@/lib/messages";
import { RANGE_SERIES, type Range } from "@/lib/range";
import { RangeButtons } from "@/ui/chart/range";
import { Loaded, Panel } from "@/ui/panel";
import { blockMarkers } from "@/ui/pool/markers";
import { RateChart, RateChartSkeleton, RateChartSpace } from "@/ui/pool/rate-chart";

const route = getRouteApi("/");

export function HashratePanel() {
  const { range = "day" } = route.useSearch();
  const navigate = route.useNavigate();
  const { step, length_ms } = RANGE_SERIES[range];
  const series = useQuery(poolSeriesQuery(step, length_ms));
  const recent = useQuery(recentBlocksQuery);
  const setRange = (next: Range) =>
    navigate({ search: next === "day" ? {} : { range: next }, replace: true, resetScroll: false });
  return (
    <Panel title={home.chart} actions={<RangeButtons value={range} onChange={setRange} />}>
      <RateChartSpace>
        <Loaded query={series} skeleton={<RateChartSkeleton />}>
          {(data) => (
            <RateChart
              items={data.items}
              step_ms={data.step_ms}
              first_share_ms={data.first_share_ms}
              markers={blockMarkers(recent.data?.items ?? [])}
              withShares
            />
          )}
        </Loaded>
      </RateChartSpace>
    </Panel>
  );
}
