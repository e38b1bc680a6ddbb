import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { minerIncentivesQuery } from "@/api/incentives";
import { minerEarningsQuery } from "@/api/miner";
import type { Miner, Pool } from "@/api/types";
import { formatShortAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import type { Price } from "@/lib/fiat";
import { miner as messages } from "@/lib/messages";
import { funds } from "@/lib/messages/funds";
import { formatFee, formatPercent, hashrate } from "@/lib/number";
import { rejectedOf } from "@/lib/worker";
import { Breakdown, FigureCard } from "@/ui/figure-card";
import { AverageRate } from "@/ui/pool/average-rate";
import { Fiat } from "@/ui/pool/fiat";
import { fundsOf } from "@/ui/pool/funds";
import { UnpaidCard } from "./unpaid-card";

type Props = { miner: Miner; pool: Pool | undefined };

/** Whether the rigs are running, what is owed, and what they earn. */
export function MinerCards({ miner, pool }: Props) {
  return (
    <div className="grid grid-cols-2 gap-4 max-sm:gap-3 lg:grid-cols-[5fr_6fr_6fr]">
      <HashrateCard miner={miner} />
      <UnpaidCard miner={miner} pool={pool} className="max-lg:order-first max-lg:col-span-2" />
      <EarnedCard miner={miner} pool={pool} />
    </div>
  );
}

function HashrateCard({ miner: { hashrates, workers, shares } }: { miner: Miner }) {
  const { label, hint, online, hour, day, rejected } = messages.hashrate;
  return (
    <FigureCard
      label={label}
      hint={hint}
      {...hashrate(hashrates.ten_minutes)}
      className="justify-between"
      note={online(workers.active, workers.active + workers.offline)}
    >
      <Breakdown
        rows={[
          { label: hour, value: <AverageRate hashrates={hashrates} period="hour" /> },
          { label: day, value: <AverageRate hashrates={hashrates} period="day" /> },
          { label: rejected, value: formatPercent(rejectedOf(shares, workers.rejects).part) },
        ]}
      />
    </FigureCard>
  );
}

function EarnedCard({ miner, pool }: Props) {
  const { label, hint, estimate, fee } = messages.earned;
  const earnings = useQuery(minerEarningsQuery(miner.address));
  const earned = earnings.data?.last_day_atomic;
  const price = pool?.price ?? null;
  return (
    <FigureCard
      label={label}
      hint={hint}
      value={earnings.isPending ? undefined : formatShortAmount(earned)}
      unit={coin.symbol}
      className="justify-between"
      note={<Fiat atomic={earned} price={price} />}
    >
      <Breakdown
        rows={[
          { label: estimate, value: inCoins(miner.estimated_day_atomic, price) },
          { label: funds.paid, value: inCoins(fundsOf([miner]).atomic.paid, null) },
          ...(pool?.settings?.has_incentives
            ? [{ label: fee, value: <OwnFee address={miner.address} /> }]
            : []),
        ]}
      />
    </FigureCard>
  );
}

/** Half of a phone's width has room only for the number. */
function inCoins(atomic: string | bigint | null, price: Price | null) {
  return (
    <>
      {formatShortAmount(atomic)}{" "}
      <span className="text-muted max-sm:hidden">
        {coin.symbol} <Fiat atomic={atomic} price={price} />
      </span>
    </>
  );
}

function OwnFee({ address }: { address: string }) {
  const { data } = useQuery(minerIncentivesQuery(address));
  if (!data) return null;
  return (
    <Link
      to="/miner/$address"
      params={{ address }}
      search={{ tab: "earnings", view: "fees" }}
      hash="tabs"
      className="link"
    >
      {formatFee(data.fee.effective_fee)}
    </Link>
  );
}
