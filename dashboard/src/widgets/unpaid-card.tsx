import { useQuery } from "@tanstack/react-query";
import { useClosure } from "@/api/coins";
import { networkQuery, nodesQuery } from "@/api/queries";
import type { Miner, Pool } from "@/api/types";
import { formatAmount, formatShortAmount, toCoins } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { miner as messages } from "@/lib/messages";
import { funds } from "@/lib/messages/funds";
import { formatPercent, toNumber } from "@/lib/number";
import { PROVIDERS } from "@/lib/sale";
import { formatMoment, formatRoughly } from "@/lib/time";
import { Progress } from "@/ui/bars";
import { FigureCard } from "@/ui/figure-card";
import { Fiat } from "@/ui/pool/fiat";
import { fundsOf } from "@/ui/pool/funds";
import { useNow } from "@/ui/when";
import {
  blockInterval,
  describePayout,
  firstPayout,
  minimumOf,
  netReward,
  type PoolState,
} from "./next-payout";
import { useTrouble } from "./pool-trouble";

const strings = messages.unpaid;
const PARTS = ["confirming", "ready", "sending"] as const;

type Props = { miners: readonly Miner[]; pool: Pool | undefined };

/** What the pool owes a miner, and when it will pay. */
export function UnpaidCard({ miners, pool, className }: Props & { className: string }) {
  const { atomic } = fundsOf(miners);
  const debt = miners.reduce((sum, miner) => sum + BigInt(miner.debt_atomic), 0n);
  return (
    <FigureCard
      isPrimary
      className={className}
      label={funds.unpaid}
      hint={strings.hint}
      value={formatShortAmount(atomic.unpaid)}
      unit={
        <>
          {coin.symbol} <Fiat atomic={atomic.unpaid} price={pool?.price ?? null} />
        </>
      }
    >
      {pool && <Outlook miners={miners} pool={pool} />}
      <dl className="mt-auto grid grid-cols-3 gap-x-3 text-sm">
        {PARTS.map((part) => (
          <div key={part}>
            <dt className="text-muted">{funds[part]}</dt>
            <dd>{formatShortAmount(atomic[part])}</dd>
          </div>
        ))}
      </dl>
      {debt > 0n && <p className="text-sm text-warn">{strings.debt(formatShortAmount(debt))}</p>}
      {miners.map(({ address, waiting }) =>
        waiting ? (
          <p key={address} className="text-sm text-muted">
            {strings.waiting(
              formatShortAmount(BigInt(waiting.amount_atomic)),
              formatMoment(waiting.until_ms),
            )}
          </p>
        ) : null,
      )}
    </FigureCard>
  );
}

function Outlook({ miners, pool }: Props & { pool: Pool }) {
  const state: PoolState = {
    pool,
    network: useQuery(networkQuery).data,
    nodes: useQuery(nodesQuery).data,
    isReserveStopped: useTrouble().trouble === "stopped",
    isClosed: Boolean(useClosure()),
    now_ms: useNow(),
  };
  const next = firstPayout(miners, state);
  if (next.kind === "closed") return null;
  if (state.isClosed) return <p className="font-semibold">{describePayout(next)}</p>;
  const only = miners.length === 1 ? miners[0] : undefined;
  const minimum = only ? minimumOf(only) : null;
  const terms = [
    next.kind === "expected" && next.isLuck && strings.luck,
    next.kind === "expected" && next.assumesNonstop && strings.nonstop,
    only?.payout_provider && PROVIDERS[only.payout_provider],
    minimum !== null &&
      strings.minimum((only?.payout_provider ? formatShortAmount : formatAmount)(minimum)),
  ];
  return (
    <div className="flex flex-col gap-1.5">
      <div>
        <p className="font-semibold">{describePayout(next)}</p>
        <p className="text-sm text-muted">{terms.filter(Boolean).join(" · ")}</p>
      </div>
      {only && minimum !== null && (
        <Progress
          value={toCoins(only.balance_atomic) + toCoins(only.immature_atomic)}
          max={toCoins(minimum)}
          label={strings.progress}
        />
      )}
      {next.kind !== "outage" && !state.nodes?.is_cut_off && (
        <p className="text-sm empty:hidden">{nextBlock(miners, state).filter(Boolean).join(" ")}</p>
      )}
    </div>
  );
}

/** What the next block pays, and how far away it is. */
function nextBlock(miners: readonly Miner[], state: PoolState) {
  const { block } = strings;
  const [first] = miners;
  if (!first) return [];
  const average = (miner: Miner | undefined) => {
    const interval_ms = miner ? blockInterval(miner, state) : Number.NaN;
    return Number.isFinite(interval_ms) && block.average(formatRoughly(interval_ms));
  };
  if (miners.length === 1 && first.scheme === "solo") {
    const reward = netReward(first, state);
    const effort = toNumber(first.round_effort);
    return [
      reward > 0 && block.own(formatShortAmount(BigInt(reward))),
      average(first),
      effort !== null && block.effort(formatPercent(effort, { digits: 0 })),
    ];
  }
  const part = miners.reduce((sum, miner) => sum + BigInt(miner.if_block_now_atomic ?? 0), 0n);
  if (part === 0n) return [];
  return [
    block.pool(formatShortAmount(part)),
    average(miners.find((miner) => miner.scheme === "pplns")),
  ];
}
