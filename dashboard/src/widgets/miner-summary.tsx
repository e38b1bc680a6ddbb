import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { minerIncentivesQuery } from "@/api/incentives";
import { lastDayQuery } from "@/api/miner";
import { networkQuery, poolQuery } from "@/api/queries";
import type { Miner, Pool } from "@/api/types";
import { shortAddress } from "@/lib/address";
import { formatShortAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { isPaidPerShare } from "@/lib/earnings";
import type { Price } from "@/lib/fiat";
import { miner as messages } from "@/lib/messages";
import { funds } from "@/lib/messages/funds";
import { workerStates } from "@/lib/messages/workers";
import { formatFee, formatPercent, hashrate } from "@/lib/number";
import { formatMoment } from "@/lib/time";
import { rejectedOf, schemeName } from "@/lib/worker";
import { Banner } from "@/ui/banner";
import { RangeButtons } from "@/ui/chart/range";
import { Breakdown, FigureCard } from "@/ui/figure-card";
import { AverageRate } from "@/ui/pool/average-rate";
import { Fiat } from "@/ui/pool/fiat";
import { fundsOf } from "@/ui/pool/funds";
import { Stat } from "@/ui/stat";
import { type Interruption, liveFigure, PoolTrouble, useTrouble } from "./pool-trouble";
import { UnpaidCard } from "./unpaid-card";

type Props = { miners: readonly Miner[]; pool: Pool | undefined };

/** Whether the summary has the pool's data, so that none of its parts will move another. */
export function useIsSummaryReady(): boolean {
  const network = useQuery(networkQuery);
  return useTrouble().isFetched && network.isFetched;
}

/** For one address or several: whether the rigs are running, what is owed, and what they earn. */
export function MinerSummary({
  miners,
  alerts,
  chart,
}: {
  miners: readonly Miner[];
  alerts: ReactNode;
  chart: ReactNode;
}) {
  const pool = useQuery(poolQuery).data;
  const { interruption } = useTrouble();
  const usesReserve = miners.some((miner) => miner.fallback_from || isPaidPerShare(miner.scheme));
  return (
    <>
      <PoolTrouble usesReserve={usesReserve} />
      {!interruption && alerts}
      {miners.map(({ address, wallet_payouts_from_ms: from_ms }) =>
        from_ms ? (
          <Banner key={address} tone="warn">
            {messages.walletWait(shortAddress(address), formatMoment(from_ms))}
          </Banner>
        ) : null,
      )}
      <div className="grid gap-4 max-sm:gap-3 md:grid-cols-2 lg:grid-cols-[2fr_minmax(24rem,1fr)]">
        <UnpaidCard miners={miners} pool={pool} className="lg:col-start-2" />
        <HashrateCard miners={miners} interruption={interruption} chart={chart} />
        <EarnedCard miners={miners} pool={pool} />
      </div>
    </>
  );
}

function HashrateCard({
  miners,
  interruption,
  chart,
}: {
  miners: readonly Miner[];
  interruption: Interruption;
  chart: ReactNode;
}) {
  const { label, hint, online, hour, day, rejected } = messages.hashrate;
  const sum = (of: (miner: Miner) => number) => miners.reduce((all, one) => all + of(one), 0);
  const averages = {
    hour: sum(({ hashrates }) => hashrates.hour),
    day: sum(({ hashrates }) => hashrates.day),
    started_ms: Math.min(...miners.map(({ hashrates }) => hashrates.started_ms ?? 0)) || null,
  };
  const active = sum(({ workers }) => workers.active);
  const rejects = { all: sum(({ shares, workers }) => rejectedOf(shares, workers.rejects).count) };
  const details = {
    [hour]: <AverageRate hashrates={averages} period="hour" />,
    [day]: <AverageRate hashrates={averages} period="day" />,
    [rejected]: formatPercent(
      rejectedOf(
        sum(({ shares }) => shares),
        rejects,
      ).part,
    ),
  };
  return (
    <section
      aria-label={label}
      className="panel flex min-w-0 flex-col gap-2 px-5 pt-4 pb-2 max-sm:px-4 max-sm:pt-3 md:max-lg:col-span-2 lg:col-start-1 lg:row-span-2 lg:row-start-1"
    >
      <div className="flex flex-wrap items-start justify-between gap-x-4 gap-y-2">
        <dl>
          <Stat
            size="lg"
            label={label}
            hint={hint}
            {...hashrate(
              liveFigure(
                sum(({ hashrates }) => hashrates.ten_minutes),
                interruption,
              ),
            )}
            note={
              interruption
                ? workerStates[interruption]
                : online(active, active + sum(({ workers }) => workers.offline))
            }
          />
        </dl>
        <dl className="flex justify-between gap-x-6 max-sm:order-last max-sm:w-full">
          {Object.entries(details).map(([name, value]) => (
            <div key={name}>
              <dt className="eyebrow min-h-5">{name}</dt>
              <dd className="mt-0.5 font-semibold">{value}</dd>
            </div>
          ))}
        </dl>
        {chart && <RangeButtons />}
      </div>
      {chart || <span />}
    </section>
  );
}

function EarnedCard({ miners, pool }: Props) {
  const { label, hint, estimate, estimateNonstop, scheme, fee } = messages.earned;
  const earned = useQuery(lastDayQuery(miners.map(({ address }) => address)));
  const price = pool?.price ?? null;
  const names = new Set(miners.map((miner) => schemeName(miner.scheme, miner.fallback_from)));
  const only = miners.length === 1 ? miners[0] : undefined;
  const isAssumed = miners.some(
    (miner) => !miner.history && Number(miner.estimated_day_atomic) > 0,
  );
  return (
    <FigureCard
      label={label}
      hint={hint}
      value={earned.isPending ? undefined : formatShortAmount(earned.data)}
      unit={
        <>
          {coin.symbol} <Fiat atomic={earned.data} price={price} />
        </>
      }
      className="justify-between md:max-lg:col-start-2 md:max-lg:row-start-1"
    >
      <Breakdown
        rows={[
          {
            label: isAssumed ? estimateNonstop : estimate,
            value: inCoins(estimateOf(miners), price),
          },
          { label: funds.paid, value: inCoins(fundsOf(miners).atomic.paid, null) },
          { label: scheme, value: [...names].join(", ") },
          ...(only && pool?.settings?.has_incentives
            ? [{ label: fee, value: <OwnFee address={only.address} /> }]
            : []),
        ]}
      />
    </FigureCard>
  );
}

/** Null while the pool has no estimate, which is not the same as an estimate of zero. */
function estimateOf(miners: readonly Miner[]): bigint | null {
  const estimates = miners.flatMap(({ estimated_day_atomic }) => estimated_day_atomic ?? []);
  return estimates.length === 0 ? null : estimates.reduce((all, one) => all + BigInt(one), 0n);
}

function inCoins(atomic: string | bigint | null, price: Price | null) {
  return (
    <>
      {formatShortAmount(atomic)}{" "}
      <span className="text-muted">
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
