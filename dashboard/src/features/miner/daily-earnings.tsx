import { useQuery } from "@tanstack/react-query";
import { minerEarningsQuery } from "@/api/miner";
import { miner } from "@/lib/messages";
import { SPAN } from "@/lib/time";
import { DailyBars } from "@/ui/chart/daily-bars";
import { Loaded, Panel } from "@/ui/panel";

const messages = miner.daily;

export function DailyEarnings({ address }: { address: string }) {
  const query = useQuery(minerEarningsQuery(address));
  return (
    <Panel title={messages.title} note={messages.note}>
      <div className="h-full lg:*:h-full">
        <Loaded query={query} skeleton={<span className="skeleton h-48 w-full" />}>
          {({ items }) => (
            <DailyBars
              days={items.toReversed().map(({ start_ms, earned_atomic }) => ({
                day: start_ms / SPAN.DAY,
                amount: BigInt(earned_atomic),
              }))}
              label={messages.title}
              empty={messages.empty}
            />
          )}
        </Loaded>
      </div>
    </Panel>
  );
}
