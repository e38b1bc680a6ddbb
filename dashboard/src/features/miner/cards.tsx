import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { minerIncentivesQuery, useHasIncentives } from "@/api/incentives";
import { usePrice } from "@/api/price";
import { minerSeriesQuery } from "@/api/queries";
import type { Miner } from "@/api/types";
import { formatAmount, toCoins } from "@/lib/amount";
import { poolNow } from "@/lib/clock";
import { coin } from "@/lib/coin";
import { miner } from "@/lib/messages";
import { formatCount, formatFee, formatPercent, hashrate, relativeError } from "@/lib/number";
import { isMeasured, rateOnce } from "@/lib/series";
import { SPAN } from "@/lib/time";
import { refusedOf } from "@/lib/worker";
import { Fiat } from "@/ui/pool/fiat";
import { fundsOf } from "@/ui/pool/funds";
import { StatSheet, type StatValue } from "@/ui/stat";
import { When } from "@/ui/when";

/** A miner in numbers: what it does, and what it is owed. */
export function MinerCards({ address, data }: { address: string; data: Miner | undefined }) {
  return (
    <div className="flex flex-col gap-3">
      <StatSheet stats={useRates(address, data)} />
      <StatSheet stats={moneyOf(address, data)} />
    </div>
  );
}

function useRates(address: string, data: Miner | undefined): StatValue[] {
  const { cards } = miner;
  const { data: series } = useQuery(minerSeriesQuery(address, null, "ten_minutes", SPAN.DAY));
  const now = poolNow();
  const rates = data?.hashrates;
  const current = rates && hashrate(rates.ten_minutes);
  const hour = rates && rateOnce(rates.hour, series, SPAN.HOUR, now);
  const day = rates && rateOnce(rates.day, series, SPAN.DAY, now);
  const error = isMeasured(hour) ? relativeError(rates?.shares_of_hour ?? 0) : null;
  const refused = data && refusedOf(data.shares, data.workers.rejects);
  const workers = data?.workers;
  return [
    {
      label: cards.hashrate,
      value: current?.value,
      unit: current?.unit,
      note: workers ? cards.active(workers.active, workers.offline) : "",
    },
    {
      label: cards.hour,
      value: hour?.value,
      unit: hour?.unit,
      note: error === null ? "" : cards.error(formatPercent(error)),
    },
    { label: cards.day, value: day?.value, unit: day?.unit, note: "" },
    {
      label: cards.shares,
      value: data && formatCount(data.shares),
      note: refused ? cards.refused(formatPercent(refused.part)) : "",
    },
    { label: cards.lastShare, value: data && <When at_ms={data.last_share_at_ms} />, note: "" },
  ];
}

function moneyOf(address: string, data: Miner | undefined): StatValue[] {
  const { cards } = miner;
  const funds = fundsOf(data && [data]);
  const minimum = toCoins(data?.payout_threshold_atomic);
  const part = minimum > 0 ? toCoins(data?.balance_atomic) / minimum : null;
  const progress =
    part === null ? "" : part >= 1 ? cards.due : cards.toMinimum(formatPercent(part));
  const debt = data?.debt_atomic ?? "0";
  return [
    {
      ...funds.balance,
      unit: <UnitAndFiat atomic={data?.balance_atomic} />,
      hint: cards.balanceHint,
      note: debt === "0" ? progress : cards.debt(formatAmount(debt)),
    },
    {
      ...funds.immature,
      unit: <UnitAndFiat atomic={data?.immature_atomic} />,
      hint: cards.immatureHint,
    },
    funds.paid,
    {
      label: cards.now,
      hint: cards.nowHint,
      value: data && formatAmount(data.if_block_now_atomic, { digits: 4 }),
      unit: coin.symbol,
      note: data ? cards.window(formatPercent(data.window_share, { digits: 1 })) : "",
    },
    {
      label: cards.perDay,
      hint: cards.perDayHint,
      value: data && formatAmount(data.estimated_day_atomic, { digits: 4 }),
      unit: <UnitAndFiat atomic={data?.estimated_day_atomic} />,
      note: <OwnFee address={address} />,
    },
  ];
}

/** The fiat value shares the amount's line, so that pools without a price need no empty one. */
function UnitAndFiat({ atomic }: { atomic: string | null | undefined }) {
  return (
    <>
      {coin.symbol} <Fiat atomic={atomic} price={usePrice()} />
    </>
  );
}

function OwnFee({ address }: { address: string }) {
  const enabled = useHasIncentives();
  const { data } = useQuery({ ...minerIncentivesQuery(address), enabled });
  if (!enabled || !data) return null;
  return (
    <Link
      to="/miner/$address"
      params={{ address }}
      search={{ tab: "fees" }}
      hash="tabs"
      className="link"
    >
      {miner.cards.fee(formatFee(data.fee.effective_fee))}
    </Link>
  );
}
