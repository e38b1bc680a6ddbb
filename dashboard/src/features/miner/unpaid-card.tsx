import { useQuery } from "@tanstack/react-query";
import { networkQuery } from "@/api/queries";
import type { Miner, Pool } from "@/api/types";
import { formatAmount, formatShortAmount, toCoins } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { miner as messages } from "@/lib/messages";
import { funds } from "@/lib/messages/funds";
import { PROVIDERS } from "@/lib/sale";
import { formatRoughly } from "@/lib/time";
import { Progress } from "@/ui/bars";
import { FigureCard } from "@/ui/figure-card";
import { Fiat } from "@/ui/pool/fiat";
import { fundsOf } from "@/ui/pool/funds";
import { useNow } from "@/ui/when";
import { minimumOf, type NextPayout, nextPayout } from "./next-payout";

const strings = messages.unpaid;
const PARTS = ["confirming", "ready", "sending"] as const;

type Props = { miner: Miner; pool: Pool | undefined };

/** What the pool owes a miner, and when it will pay. */
export function UnpaidCard({ miner, pool, className }: Props & { className: string }) {
  const { atomic } = fundsOf([miner]);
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
      <Outlook miner={miner} pool={pool} />
      <dl className="mt-auto grid grid-cols-3 gap-x-3 text-sm">
        {PARTS.map((part) => (
          <div key={part}>
            <dt className="text-muted">{funds[part]}</dt>
            <dd>{formatShortAmount(atomic[part])}</dd>
          </div>
        ))}
      </dl>
      {miner.debt_atomic !== "0" && (
        <p className="text-sm text-warn">{strings.debt(formatShortAmount(miner.debt_atomic))}</p>
      )}
    </FigureCard>
  );
}

function Outlook({ miner, pool }: Props) {
  const now = useNow();
  const network = useQuery(networkQuery);
  const confirm_ms =
    pool && network.data && network.data.block_time_ms * pool.node.stability_heights;
  const next =
    pool && network.isFetched && nextPayout(miner, pool.payouts, confirm_ms ?? null, now);
  const minimum = minimumOf(miner);
  const terms = [
    miner.payout_provider && PROVIDERS[miner.payout_provider],
    minimum !== null &&
      strings.minimum((miner.payout_provider ? formatShortAmount : formatAmount)(minimum)),
  ];
  return (
    <div className="flex flex-col gap-1.5">
      <div>
        <p className="min-h-6 font-semibold">{next && describe(next)}</p>
        <p className="text-sm text-muted">{terms.filter(Boolean).join(" · ")}</p>
      </div>
      {minimum !== null && (
        <Progress
          value={toCoins(miner.balance_atomic) + toCoins(miner.immature_atomic)}
          max={toCoins(minimum)}
          label={strings.progress}
        />
      )}
    </div>
  );
}

function describe(next: NextPayout): string {
  if (next.kind === "expected") return strings.next.expected(formatRoughly(next.wait_ms));
  if (next.kind === "short") return strings.next.short(formatShortAmount(next.missing));
  return strings.next[next.kind];
}
