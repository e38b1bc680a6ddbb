// When a miner can expect the next payout.

import type { Miner, Network, Nodes, Pool } from "@/api/types";
import { formatShortAmount, parseAtomic } from "@/lib/amount";
import { workUntil } from "@/lib/block-wait";
import { adapter } from "@/lib/coin";
import { expectedBlockTime, isPaidPerShare } from "@/lib/earnings";
import { miner as messages } from "@/lib/messages";
import { NONSTOP, routineOf } from "@/lib/routine";
import { formatRoughly, SPAN } from "@/lib/time";

type Wait = { low_ms: number; high_ms: number };

export type NextPayout =
  | { kind: "outage" | "held" | "paused" | "delayed" | "limit" | "due" | "fee" | "unknown" }
  /** A closed coin has no forecast. */
  | { kind: "closed" }
  /** The amount that is in an open payout, or that a balance which is not growing lacks. */
  | { kind: "approval" | "sending" | "short"; amount: bigint }
  | ({
      kind: "expected";
      /** Whether the range is luck's 90 % interval, and little else. */
      isLuck: boolean;
      /** Whether it assumes that rigs without a day of history never stop. */
      assumesNonstop: boolean;
    } & Wait);

/** `luck_ms` is the width that luck alone gives the range. */
type Forecast =
  | Exclude<NextPayout, { kind: "expected" }>
  | ({ kind: "expected"; luck_ms: number; assumesNonstop: boolean } & Wait);

/**
 * Only luck has a known distribution. A range that the rigs' routine or the schedule widens by more
 * holds too often or too seldom for a percentage, as forecasts.test.ts measures.
 */
const LUCK_PART_MIN = 0.8;
/** The start of a wider range tells nothing. Luck alone spreads one by a factor of at most 58. */
const RANGE_RATIO_MAX = 100;

export type Service = Pick<Nodes, "is_mining_stopped" | "is_cut_off" | "delayed_methods">;

export type PoolState = {
  pool: Pool;
  network: Network | undefined;
  nodes: Service | undefined;
  /** Whether the pool rejects PPS and FPPS shares. */
  isReserveStopped: boolean;
  isClosed: boolean;
  now_ms: number;
};

const PRECEDENCE: NextPayout["kind"][] = [
  "outage",
  "held",
  "paused",
  "approval",
  "delayed",
  "sending",
  "due",
  "expected",
  "limit",
  "fee",
  "short",
  "unknown",
  "closed",
];

/** The balance at which the miner's payout method pays; null while that is unknown. */
export function minimumOf(miner: Miner): bigint | null {
  return parseAtomic(
    miner.payout_provider ? miner.sale_minimum_atomic : miner.payout_threshold_atomic,
  );
}

/** What stops or precedes a payout to any of these addresses, or else the earliest payout. */
export function firstPayout(miners: readonly Miner[], state: PoolState): NextPayout {
  const rank = ({ kind }: NextPayout) => PRECEDENCE.indexOf(kind);
  const latest = (next: NextPayout) => (next.kind === "expected" ? next.high_ms : 0);
  const [first, ...others] = miners
    .map((miner) => nextPayout(miner, state))
    .sort((a, b) => rank(a) - rank(b) || latest(a) - latest(b));
  if (!first) return { kind: "unknown" };
  const alike = others.filter(({ kind }) => kind === first.kind);
  if (first.kind === "sending" || first.kind === "approval") {
    const amounts = alike.map((other) => ("amount" in other ? other.amount : 0n));
    return { ...first, amount: amounts.reduce((sum, amount) => sum + amount, first.amount) };
  }
  // The earliest of several payouts comes sooner than each one's range says.
  return first.kind === "expected" && alike.length > 0 ? { ...first, isLuck: false } : first;
}

export function nextPayout(miner: Miner, state: PoolState): NextPayout {
  return obstacleOf(miner, state) ?? (state.isClosed ? { kind: "closed" } : forecast(miner, state));
}

export function describePayout(next: Exclude<NextPayout, { kind: "closed" }>): string {
  const words = messages.unpaid.next;
  if ("amount" in next) return words[next.kind](formatShortAmount(next.amount));
  if (next.kind !== "expected") return words[next.kind];
  const low = formatRoughly(next.low_ms);
  const high = formatRoughly(next.high_ms);
  if (next.high_ms > RANGE_RATIO_MAX * next.low_ms) return words.within(high);
  return low === high ? words.expected(high) : words.between(low, high);
}

/** What a block pays its miners after the fee of this miner's scheme; 0 if that is unknown. */
export function netReward(miner: Miner, { pool, network }: PoolState): number {
  if (!network?.next_reward_atomic) return 0;
  const offered = pool.settings?.schemes.find(({ name }) => name === miner.scheme);
  const reward = Number(network.next_reward_atomic) + Number(network.average_fees_atomic);
  return Math.floor((reward * (10_000 - (offered?.fee_bps ?? 0))) / 10_000);
}

/** The average time between the blocks that pay a PPLNS or solo miner; not finite if unknown. */
export function blockInterval(miner: Miner, state: PoolState): number {
  const reward = netReward(miner, state);
  const own_ms = reward > 0 ? reward / incomePerMs(miner, state) : Number.NaN;
  if (miner.scheme === "solo") return own_ms;
  // The miner counts with its daily average, whether its rigs are on or off at the moment.
  const own = miner.history ? miner.hashrates.day - miner.hashrates.ten_minutes : 0;
  const hashrate = Math.max(0, state.pool.pplns_hashrate + own);
  return Math.min(own_ms, expectedBlockTime(hashrate, Number(state.network?.difficulty)));
}

function incomePerMs(miner: Miner, { nodes, isReserveStopped }: PoolState): number {
  if (nodes?.is_mining_stopped) return 0;
  if (isReserveStopped && isPaidPerShare(miner.scheme)) return 0;
  // Without a day's average, nothing suggests that a stopped rig will start again.
  if (miner.workers.active === 0 && !miner.history) return 0;
  return Number(miner.estimated_day_atomic) / SPAN.DAY;
}

function obstacleOf(miner: Miner, { pool: { payouts }, nodes }: PoolState): NextPayout | null {
  if (nodes?.is_cut_off) return { kind: "unknown" };
  const onChain = BigInt(miner.in_flight_atomic);
  const selling = BigInt(miner.selling_atomic);
  const delayed = nodes?.delayed_methods ?? [];
  const isDelayed =
    delayed.includes(miner.payout_provider ?? "wallet") ||
    (onChain > 0n && delayed.includes("wallet"));
  const sale = miner.next_sale?.state;
  // Payouts continue while a drained pool, for example, admits no miners.
  if (isDelayed && nodes?.is_mining_stopped) return { kind: "outage" };
  if (miner.on_hold) return { kind: "held" };
  if (payouts.paused_reason) return { kind: "paused" };
  const open = payouts.open_payouts;
  if (onChain > 0n && open.length > 0 && open.every((payout) => payout.awaits_approval)) {
    return { kind: "approval", amount: onChain };
  }
  if (sale === "approval") return { kind: "approval", amount: selling };
  if (isDelayed || sale === "paused" || sale === "delayed") return { kind: "delayed" };
  if (onChain + selling > 0n) return { kind: "sending", amount: onChain + selling };
  // The ledger waits for an abandoned payout that may still execute.
  if (sale === "sending") return { kind: "unknown" };
  return null;
}

function forecast(miner: Miner, state: PoolState): NextPayout {
  const minimum = miner.is_payout_requested ? 1n : minimumOf(miner);
  if (minimum === null) return { kind: "unknown" };
  // The minimum applies after the network fee, which is known only when the payout is planned.
  const earliest = forecastFor(minimum, miner, state);
  const latest = forecastFor(minimum + BigInt(miner.fee_margin_atomic ?? 0), miner, state);
  if (earliest.kind === "short") return earliest;
  if (latest.kind === "short") return { kind: "fee" };
  if (latest.kind !== "expected") return latest;
  const { high_ms, luck_ms, assumesNonstop } = latest;
  const low_ms = earliest.kind === "expected" ? earliest.low_ms : 0;
  const isLuck = !assumesNonstop && luck_ms >= LUCK_PART_MIN * (high_ms - low_ms) && luck_ms > 0;
  return { kind: "expected", isLuck, assumesNonstop, low_ms, high_ms };
}

function forecastFor(minimum: bigint, miner: Miner, state: PoolState): Forecast {
  const { waiting } = miner;
  const balance = BigInt(miner.balance_atomic) - BigInt(miner.debt_atomic);
  const payable = waiting ? BigInt(waiting.payable_atomic) : balance;
  const isLimited = miner.waits_for_daily_limit || miner.next_sale?.state === "daily_limit";
  if (payable >= minimum && isLimited) return { kind: "limit" };
  const whole = forecastOfRest(minimum - balance, waiting?.until_ms ?? 0, miner, state);
  if (!waiting) return whole;
  // Earnings alone may reach the minimum before the wait ends.
  const earned = forecastOfRest(minimum - payable, 0, miner, state);
  if (earned.kind === "due") return earned;
  if (earned.kind !== "expected" || whole.kind !== "expected") return whole;
  const sooner = earned.high_ms < whole.high_ms ? earned : whole;
  return { ...sooner, low_ms: Math.min(earned.low_ms, whole.low_ms) };
}

/** When a balance that lacks `rest` is paid, if that cannot be before the time `from_ms`. */
function forecastOfRest(rest: bigint, from_ms: number, miner: Miner, state: PoolState): Forecast {
  const after = ({ low_ms, high_ms }: Wait, luck_ms = 0, assumesNonstop = false): Forecast => {
    const least_ms = from_ms > 0 ? from_ms - state.now_ms : 0;
    const wait = { low_ms: Math.max(low_ms, least_ms), high_ms: Math.max(high_ms, least_ms) };
    const total = miner.payout_provider
      ? scheduledSale(wait, miner, state)
      : scheduled(wait, miner, state);
    if (total.high_ms <= 0) return { kind: "due" };
    return { kind: "expected", luck_ms, assumesNonstop, ...total };
  };
  if (rest <= 0n) return after({ low_ms: 0, high_ms: 0 });
  const missing = rest - BigInt(miner.immature_atomic);
  const rate = incomePerMs(miner, state);
  if (missing > 0n && rate === 0) return { kind: "short", amount: missing };
  if (!state.network) return { kind: "unknown" };
  const confirm_ms = state.network.block_time_ms * state.network.stability_heights;
  if (missing <= 0n) return after({ low_ms: 0, high_ms: confirm_ms });
  const at = (factor: number) => timeToEarn(Number(missing), rate * factor, miner, state);
  const usual = at(1);
  if (!usual) return { kind: "unknown" };
  const { slowest, fastest, swing_ms } = miner.history ? routineOf(miner.history) : NONSTOP;
  const low_ms = Math.max(0, (at(fastest) ?? usual).low_ms - swing_ms);
  const high_ms = (at(slowest) ?? usual).high_ms + swing_ms;
  const wait = isPaidPerShare(miner.scheme)
    ? { low_ms, high_ms: Math.max(high_ms, miner.immature_atomic === "0" ? 0 : confirm_ms) }
    : { low_ms: low_ms + confirm_ms, high_ms: high_ms + confirm_ms };
  return after(wait, usual.high_ms - usual.low_ms, !miner.history);
}

/** The time until a steady income of `rate` a millisecond has earned `amount`; null if unknown. */
function timeToEarn(amount: number, rate: number, miner: Miner, state: PoolState): Wait | null {
  if (isPaidPerShare(miner.scheme)) return { low_ms: amount / rate, high_ms: amount / rate };
  const isSolo = miner.scheme === "solo";
  const block_ms = isSolo ? netReward(miner, state) / rate : blockInterval(miner, state);
  if (!(block_ms > 0 && Number.isFinite(block_ms))) return null;
  const window = isSolo ? null : state.pool.window;
  const { low, high } = workUntil(amount, {
    now: Number(miner.if_block_now_atomic),
    steady: rate * block_ms,
    window: Number(window?.blocks_of_work ?? 0),
    windowMax: Number(window?.blocks_of_work_max ?? 0),
  });
  return { low_ms: low * block_ms, high_ms: high * block_ms };
}

/** An address has its own daily sale, which does not follow the schedule of on-chain payouts. */
function scheduledSale(payable: Wait, { next_sale }: Miner, { now_ms }: PoolState): Wait {
  const next_ms = (next_sale?.earliest_at_ms ?? 0) - now_ms;
  return { low_ms: Math.max(payable.low_ms, next_ms), high_ms: Math.max(payable.high_ms, next_ms) };
}

/** Adds the pool's schedule and its queue to the time until a balance is payable. */
function scheduled(payable: Wait, miner: Miner, { pool, now_ms }: PoolState): Wait {
  const { payout_interval_ms = 0, payout_payees_max = 1 } = pool.settings ?? {};
  const next_ms = Math.max(0, (pool.payouts.next_earliest_at_ms ?? 0) - now_ms);
  const held_ms = (miner.wallet_payouts_from_ms ?? 0) - now_ms;
  const latest_ms = Math.max(payable.high_ms, held_ms);
  // A balance that misses the next payout may just miss a later one too.
  const payout_ms = latest_ms > next_ms ? latest_ms + payout_interval_ms : next_ms;
  // The miner's place in the queue is not known, so all others in it may be ahead.
  const others = Math.max(0, pool.payouts.queue.miners - (latest_ms === 0 ? 1 : 0));
  const queue_ms =
    Math.floor(others / payout_payees_max) * (adapter.payoutSpacing_ms ?? payout_interval_ms);
  return { low_ms: Math.max(payable.low_ms, held_ms, next_ms), high_ms: payout_ms + queue_ms };
}
