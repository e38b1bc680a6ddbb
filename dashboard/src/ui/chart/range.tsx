import { useNavigate, useSearch } from "@tanstack/react-router";
import { charts } from "@/lib/messages";
import { RANGE_SERIES, RANGES, type Range } from "@/lib/range";
import { Segmented } from "../segmented";

/** The chart range in the page's URL, with its step and length. */
export function useRange() {
  const { range = "day" } = useSearch({ strict: false });
  return { range, ...RANGE_SERIES[range] };
}

export function RangeButtons() {
  const { range } = useRange();
  const navigate = useNavigate();
  const select = (next: Range) =>
    navigate({
      to: ".",
      search: (search) => ({ ...search, range: next === "day" ? undefined : next }),
      // The fragment holds the secret of a read-only link.
      hash: true,
      replace: true,
      resetScroll: false,
    });
  const options = RANGES.map((name) => [name, charts.ranges[name]] as const);
  return <Segmented label={charts.range} value={range} options={options} onChange={select} />;
}
