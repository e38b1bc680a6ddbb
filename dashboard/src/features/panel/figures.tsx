// One coin's figures: blocks and the next payout, miners, income and wallet.

import { type Read, type Schemas, useRead } from "@/api/panel";
import { formatShortAmount, sumAtomic } from "@/lib/amount";
import { type Coin, coin } from "@/lib/coin";
import { formatPrice } from "@/lib/fiat";
import { overview as messages } from "@/lib/messages/panel-overview";
import { formatCount, formatPercent, hashrate } from "@/lib/number";
import { rates } from "@/lib/series";
import { Breakdown, FigureCard } from "@/ui/figure-card";
import { Loaded } from "@/ui/panel";
import { useNow, When } from "@/ui/when";
import { drawnDays, total, useDays } from "./income-days";
import { figureOf, SectionLink } from "./parts";
import { Sparkline } from "./sparkline";
import { unbroken } from "./wording";

type Props = { of: Coin; overview: Read<"/overview"> };

/** A usual rate of rejected shares should look low. */
const REJECTED_TOP = 0.05;
/** Two amounts with many decimals share a phone's row. */
const NARROW = "max-sm:[&_.figure]:text-[1.15rem] [&_.figure+span:not(.block)]:inline-block";

/** Each card is a landmark, so its name must differ between coins. */
const labelOf = (label: string, of: Coin) =>
  of.name === coin.name ? label : `${label} · ${of.symbol}`;

const sum = (counts: number[]) => counts.reduce((all, count) => all + count, 0);

export function Figures({ of }: { of: Coin }) {
  const query = useRead("/overview", { coinName: of.name });
  const price = query.data?.price;
  return (
    <section aria-label={of.display_name}>
      <header className="mb-2 flex items-baseline justify-between px-1">
        <h2 translate="no" className="text-[1.02rem] font-semibold">
          {of.display_name}
        </h2>
        {query.data && (
          <SectionLink section="money" tab="price" coinName={of.name} className="link text-sm">
            {price ? messages.price(of.symbol, formatPrice(price)) : messages.noPrice}
          </SectionLink>
        )}
      </header>
      <Loaded query={query} skeleton={<span className="skeleton h-76" />}>
        {(overview) => (
          <div className="grid grid-cols-2 gap-4 max-sm:gap-3 md:grid-cols-3">
            <Progress of={of} overview={overview} />
            <Mining of={of} overview={overview} />
            <Income of={of} overview={overview} />
            <Wallet of={of} overview={overview} />
          </div>
        )}
      </Loaded>
    </section>
  );
}

/** The figures of `raftpool status`. */
function Progress({ of, overview }: Props) {
  const { last_block_found_at_ms, recent_blocks: recent, payouts } = overview;
  const isDelayed = useRead("/health", { coinName: of.name }).data?.are_payouts_delayed ?? false;
  const now_ms = useNow();
  const expected = (recent?.expected_milli ?? 0) / 1_000;
  return (
    <>
      <FigureCard
        label={labelOf(messages.lastBlock, of)}
        className={NARROW}
        value={last_block_found_at_ms ? <When at_ms={last_block_found_at_ms} /> : messages.noBlock}
      />
      <FigureCard
        label={labelOf(messages.luck, of)}
        className={NARROW}
        value={formatPercent(recent && expected > 0 ? recent.found / expected : null, {
          digits: 0,
        })}
        note={recent ? messages.recentBlocks(recent.found, recent.orphaned, expected) : undefined}
      />
      <FigureCard
        label={labelOf(messages.nextPayout, of)}
        className={`${NARROW} max-md:col-span-2`}
        value={nextPayout(payouts, isDelayed, now_ms)}
        note={payoutSum(payouts, of)}
      />
    </>
  );
}

function nextPayout(payouts: Schemas["PayoutState"], isDelayed: boolean, now_ms: number) {
  const { paused_reason, open_payouts: open, queue, next_earliest_at_ms } = payouts;
  const states = messages.payoutStates;
  if (paused_reason !== null) return states.paused;
  if (open.some((payout) => payout.awaits_approval)) return states.approval;
  if (isDelayed) return states.delayed;
  if (open.length > 0) return states.sending;
  if (queue.miners === 0) return states.nobody;
  return (next_earliest_at_ms ?? 0) > now_ms ? <When at_ms={next_earliest_at_ms} /> : states.due;
}

/** Of the open payouts, or else of the miners who are due. */
function payoutSum({ open_payouts: open, queue }: Schemas["PayoutState"], of: Coin) {
  const sending = sumAtomic(open.map((payout) => payout.transfer_atomic));
  const atomic = open.length > 0 ? sending : queue.amount_atomic;
  const miners = open.length > 0 ? sum(open.map((payout) => payout.payees)) : queue.miners;
  if (miners === 0) return undefined;
  return unbroken(messages.payoutSum(`${formatShortAmount(atomic, { of })} ${of.symbol}`, miners));
}

function Mining({ of, overview }: Props) {
  const { items, step_ms, first_share_ms } = overview.series;
  const points = rates(items, step_ms, overview.ledger_time_ms, first_share_ms);
  const rejected = sum(items.flatMap((span) => Object.values(span.rejects)));
  const submitted = rejected + sum(items.map((span) => span.shares));
  const partOf = (count: number, at: number) => count / (count + (points.shares[at] ?? 0) || 1);
  return (
    <>
      <FigureCard
        label={labelOf(messages.hashrate, of)}
        {...hashrate(overview.hashrate)}
        isPrimary={of.name === coin.name}
        className="max-md:col-span-2"
      >
        <Sparkline values={points.rates} />
      </FigureCard>
      <FigureCard
        label={labelOf(messages.miners, of)}
        value={formatCount(overview.active.miners)}
        note={messages.workers(overview.active.workers)}
      />
      <FigureCard
        label={labelOf(messages.rejected, of)}
        value={formatPercent(submitted > 0 ? rejected / submitted : null)}
        note={messages.rejectedOf(formatCount(rejected), formatCount(submitted))}
      >
        <Sparkline values={points.rejects.map(partOf)} top={REJECTED_TOP} />
      </FigureCard>
    </>
  );
}

function Income({ of, overview: { price } }: Props) {
  const { data: days, error } = useDays(30, of.name);
  const figure = (atomic: bigint | undefined) =>
    error && !days ? { value: "–", note: error.message } : figureOf(atomic, price, of);
  return (
    <>
      <FigureCard
        label={labelOf(messages.today, of)}
        className={NARROW}
        {...figure(days?.at(-1)?.net_atomic)}
      />
      <FigureCard
        label={labelOf(messages.month, of)}
        className={NARROW}
        {...figure(days && total(days).net_atomic)}
      >
        {/* Today is incomplete, and would show as a fall. */}
        <Sparkline
          values={drawnDays(days ?? [])
            .slice(0, -1)
            .map((day) => Number(day.net_atomic))}
        />
      </FigureCard>
    </>
  );
}

function Wallet({ of, overview }: Props) {
  const health = useRead("/health", { coinName: of.name });
  const wallet = newestWallet(health.data?.cluster.nodes ?? []);
  // Beside an older balance, the current liabilities could make the pool look insolvent.
  const owed_atomic = wallet?.wallet_owed_atomic ?? overview.liabilities_atomic;
  const owed = `${formatShortAmount(owed_atomic, { of })} ${of.symbol}`;
  return (
    <FigureCard
      label={labelOf(messages.wallet, of)}
      hint={messages.walletHint}
      value={health.isPending ? undefined : formatShortAmount(wallet?.wallet_atomic, { of })}
      unit={wallet && of.symbol}
      className="max-md:col-span-2"
    >
      <Breakdown
        rows={[
          { label: messages.liabilities, value: owed },
          {
            label: messages.checked,
            value: wallet ? <When at_ms={wallet.wallet_at_ms} /> : messages.unchecked,
          },
        ]}
      />
    </FigureCard>
  );
}

/** Each node remembers the balance from when it was last the leader. */
function newestWallet(nodes: Schemas["ClusterNode"][]) {
  return nodes
    .flatMap(({ vitals }) => (vitals?.gauges.wallet_atomic ? [vitals.gauges] : []))
    .sort((a, b) => (b.wallet_at_ms ?? 0) - (a.wallet_at_ms ?? 0))[0];
}
