import { useQuery } from "@tanstack/react-query";
import { minerEarningsQuery } from "@/api/miner";
import { miner } from "@/lib/messages";
import { SPAN } from "@/lib/time";
import { DailyBars } from "@/ui/chart/daily-bars";
import { DailyList } from "@/ui/chart/daily-list";
import { Loaded, Panel } from "@/ui/panel";

const messages = miner.daily;

/** Shows nothing to a miner without recent earnings. It is last on its page, so nothing moves. */
export function DailyEarnings({ address }: { address: string }) {
  const query = useQuery(minerEarningsQuery(address));
  const hasEarned = query.data?.items.some(({ earned_atomic }) => BigInt(earned_atomic) !== 0n);
  if (!hasEarned && !query.error) return null;
  return (
    <Panel title={messages.title} note={messages.note}>
      <Loaded query={query} skeleton={<span className="skeleton h-48 w-full" />}>
        {({ items }) => {
          const days = items.toReversed().map(({ start_ms, earned_atomic }) => ({
            day: start_ms / SPAN.DAY,
            amount: BigInt(earned_atomic),
          }));
          return (
            <div className="grid gap-x-14 gap-y-4 md:has-[dl]:grid-cols-[2fr_minmax(18rem,1fr)]">
              <DailyBars days={days} label={messages.title} empty={messages.empty} />
              <DailyList days={days} />
            </div>
          );
        }}
      </Loaded>
    </Panel>
  );
}
