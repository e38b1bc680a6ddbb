import { useQuery } from "@tanstack/react-query";
import { effortQuery } from "@/api/queries";
import { effortBand } from "@/lib/luck";
import { blocks } from "@/lib/messages";
import { formatPercent, toNumber } from "@/lib/number";
import { State } from "@/ui/badge";
import { Stat } from "@/ui/stat";

const TONES = { lucky: "good", inside: "good", unlucky: "warn" } as const;

/** The average effort over the longest published period, and whether chance explains it. */
export function Luck() {
  const query = useQuery(effortQuery);
  const mean = query.data?.items.at(-1);
  const band = effortBand(mean?.blocks ?? 0);
  const effort = toNumber(mean?.effort) ?? 0;
  const percent = (value: number) => formatPercent(value, { digits: 0 });
  const rating = band && (effort > band.high ? "unlucky" : effort < band.low ? "lucky" : "inside");
  return (
    <dl className="w-48">
      <Stat
        label={blocks.luck.mean}
        size="lg"
        value={query.isPending ? undefined : band ? percent(effort) : "–"}
        unit={
          rating && (
            <State tone={TONES[rating]} className="ml-1">
              {blocks.luck[rating]}
            </State>
          )
        }
        hint={
          <>
            {blocks.luck.hint}{" "}
            {band && blocks.luck.band(mean?.blocks ?? 0, percent(band.low), percent(band.high))}
          </>
        }
      />
    </dl>
  );
}
