// Measures the forecasts as one measures the weather's: a rig mines by its routine, the site
// forecasts its payout at a random time, and the rig mines on until it is paid. VITE_CASES sets the
// number of cases for each pool and routine, and prints the hit rates.

import { expect, test } from "vitest";
import type { Miner, Network } from "@/api/types";
import { SPAN } from "@/lib/time";
import { poisson, type Random, SEED, seeded } from "@/testing/random";
import { recorded } from "@/testing/recorded";
import { nextPayout, type PoolState } from "./next-payout";

const { SECOND, MINUTE, HOUR, DAY } = SPAN;
const CASES = Number(import.meta.env.VITE_CASES ?? 1_000);
/** Fewer forecasts do not tell a hit rate to within a few percent. */
const MEASURABLE = 150;
const FEE_BPS = 100;
const WINDOW_BLOCKS = 2;

const XELIS = {
  difficulty: 2e9,
  reward: 5e7,
  minimum: 1e7,
  confirm_ms: 2 * MINUTE,
  share_ms: 5 * SECOND,
  step_ms: 10 * MINUTE,
  rigs: [5e3, 1e4, 6e4],
};
/** Hashrates are those of all other miners. */
const POOLS = {
  "Monero, a block in three weeks": {
    difficulty: 7e11,
    reward: 6e11,
    minimum: 1e10,
    confirm_ms: 2 * HOUR,
    share_ms: 30 * SECOND,
    step_ms: HOUR,
    rigs: [5e3, 1e4, 2e4],
    hashrate: 3.8e5,
  },
  "XELIS, a block in three hours": { ...XELIS, hashrate: 1.8e5 },
  "XELIS, a block in 17 seconds": { ...XELIS, hashrate: 1.2e8 },
};
type Pool = (typeof POOLS)[keyof typeof POOLS];

/** The hours of a day between which a rig runs, and the days of history that it can have. */
const ROUTINES = {
  steady: { hours: () => [0, 24], days: [1, 14] },
  evening: {
    hours: (_: number, random: Random) => [15 + Math.floor(3 * random()), 24],
    days: [1, 14],
  },
  weekday: { hours: (day: number) => (day % 7 < 5 ? [9, 17] : [0, 0]), days: [1, 28] },
  new: { hours: () => [0, 24], days: [0.01, 1] },
};
type Routine = (typeof ROUTINES)[keyof typeof ROUTINES];

/** A rig that started at `start_ms`, and its work so far. Time 0 is a Monday's midnight. */
class Rig {
  now_ms: number;
  /** The total work and shares at the end of each step. */
  private readonly totals = [{ work: 0, shares: 0 }];
  private today = { day: -1, hours: [0, 0] };

  constructor(
    private readonly pool: Pool,
    private readonly routine: Routine,
    private readonly hashrate: number,
    readonly start_ms: number,
    private readonly random: Random,
  ) {
    this.now_ms = start_ms;
  }

  /** Mines for one step, and returns the work. */
  step(): number {
    const { step_ms, share_ms } = this.pool;
    const day = Math.floor(this.now_ms / DAY);
    if (this.today.day !== day) this.today = { day, hours: this.routine.hours(day, this.random) };
    const [from = 0, to = 0] = this.today.hours;
    const hour = (this.now_ms % DAY) / HOUR;
    const shares = hour >= from && hour < to ? poisson(step_ms / share_ms, this.random) : 0;
    const work = (shares * this.hashrate * share_ms) / SECOND;
    const before = this.totalAt(this.now_ms);
    this.totals.push({ work: before.work + work, shares: before.shares + shares });
    this.now_ms += step_ms;
    return work;
  }

  totalAt(time_ms: number) {
    const index = Math.floor((time_ms - this.start_ms) / this.pool.step_ms);
    return this.totals[index] ?? { work: 0, shares: 0 };
  }

  average(length_ms: number, end_ms = this.now_ms): number {
    const work = this.totalAt(end_ms).work - this.totalAt(end_ms - length_ms).work;
    return (work * SECOND) / length_ms;
  }

  /** Its part of the PPLNS window. */
  part(): number {
    const { difficulty, hashrate, step_ms } = this.pool;
    const steps = Math.round((WINDOW_BLOCKS * difficulty * SECOND) / hashrate / step_ms);
    const own = this.average(Math.max(1, steps) * step_ms);
    return own / (own + hashrate);
  }
}

const BASE = { miner: recorded("/api/v1/miners/{address}"), pool: recorded("/api/v1/pool") };
const net = ({ reward }: Pool) => reward * (1 - FEE_BPS / 10_000);

type Terms = { scheme: "pplns" | "solo"; minimum: number; balance: number };

/** What the API reports about the rig. Its own tests cover these sums. */
function minerOf(rig: Rig, pool: Pool, { scheme, minimum, balance }: Terms): Miner {
  const { now_ms, start_ms } = rig;
  const today = Math.floor(now_ms / DAY);
  const first = Math.max(today - 7, Math.floor(start_ms / DAY) + 1);
  const [ten_minutes = 0, hour = 0, day = 0] = [pool.step_ms, HOUR, DAY].map((it) =>
    rig.average(it),
  );
  const history = now_ms - start_ms > DAY && {
    hours: Array.from({ length: 24 }, (_, at) => rig.average(HOUR, now_ms - (23 - at) * HOUR)),
    days: Array.from({ length: today - first }, (_, at) =>
      rig.average(DAY, (first + at + 1) * DAY),
    ),
    shares_of_day: rig.totalAt(now_ms).shares - rig.totalAt(now_ms - DAY).shares,
  };
  const hashrate = history ? day : now_ms - start_ms >= HOUR ? hour : ten_minutes;
  const atomic = (amount: number) => String(Math.round(amount));
  return {
    ...BASE.miner,
    scheme,
    history: history || null,
    hashrates: { ...BASE.miner.hashrates, ten_minutes, hour, day },
    workers: { ...BASE.miner.workers, active: Number(ten_minutes > 0) },
    payout_provider: null,
    next_sale: null,
    payout_threshold_atomic: atomic(minimum),
    fee_margin_atomic: atomic(pool.minimum / 200),
    balance_atomic: atomic(balance),
    immature_atomic: "0",
    in_flight_atomic: "0",
    selling_atomic: "0",
    estimated_day_atomic: atomic((hashrate * (DAY / SECOND) * net(pool)) / pool.difficulty),
    if_block_now_atomic: atomic(scheme === "pplns" ? rig.part() * net(pool) : 0),
  };
}

/** Payouts run on the hour. */
const nextRun = (time_ms: number) => Math.ceil(time_ms / HOUR) * HOUR;

function stateOf(rig: Rig, pool: Pool): PoolState {
  const { settings, payouts, window } = BASE.pool;
  const schemes = (["pplns", "solo"] as const).map((name) => ({
    name,
    fee_bps: FEE_BPS,
    is_default: false,
  }));
  const blocks = String(WINDOW_BLOCKS);
  return {
    pool: {
      ...BASE.pool,
      settings: settings && { ...settings, schemes, payout_interval_ms: HOUR },
      payouts: { ...payouts, next_earliest_at_ms: nextRun(rig.now_ms) },
      window: { ...window, blocks_of_work: blocks, blocks_of_work_max: blocks },
      pplns_hashrate: pool.hashrate + rig.average(pool.step_ms),
    },
    network: {
      difficulty: String(pool.difficulty),
      next_reward_atomic: String(pool.reward),
      average_fees_atomic: "0",
      block_time_ms: pool.confirm_ms,
      stability_heights: 1,
    } as Network,
    nodes: undefined,
    isReserveStopped: false,
    isClosed: false,
    now_ms: rig.now_ms,
  };
}

/** Returns the time until the payout, or infinity if it is after `limit_ms`. */
function playOut(rig: Rig, pool: Pool, terms: Terms, limit_ms: number, random: Random): number {
  const asked_ms = rig.now_ms;
  const others = terms.scheme === "pplns" ? (pool.hashrate * pool.step_ms) / SECOND : 0;
  // The network fee is half of its estimated maximum.
  let missing = terms.minimum + pool.minimum / 400 - terms.balance;
  while (missing > 0) {
    if (rig.now_ms - asked_ms > limit_ms) return Number.POSITIVE_INFINITY;
    const blocks = poisson((rig.step() + others) / pool.difficulty, random);
    if (blocks > 0) missing -= blocks * net(pool) * (terms.scheme === "pplns" ? rig.part() : 1);
  }
  return nextRun(rig.now_ms - random() * pool.step_ms + pool.confirm_ms) - asked_ms;
}

function drawRig(pool: Pool, routine: Routine, random: Random): Rig {
  const hashrate = pool.rigs[Math.floor(random() * pool.rigs.length)] ?? 0;
  // An hour at which every routine is running.
  const start_ms = Math.floor(5 * random()) * DAY + (routine === ROUTINES.evening ? 17 : 9) * HOUR;
  const rig = new Rig(pool, routine, hashrate, start_ms, random);
  const [least = 0, most = 0] = routine.days;
  const asked_ms = start_ms + (least + random() * (most - least)) * DAY;
  do rig.step();
  while (rig.now_ms + (routine === ROUTINES.new ? pool.step_ms : 0) <= asked_ms);
  return rig;
}

type Tally = { shown: number; held: number };

function measure(pool: Pool, routine: Routine, random: Random) {
  const [percent, plain]: [Tally, Tally] = [
    { shown: 0, held: 0 },
    { shown: 0, held: 0 },
  ];
  for (let index = 0; index < CASES; index += 1) {
    const rig = drawRig(pool, routine, random);
    // A solo miner waits years for a Monero block.
    const scheme = pool.difficulty === XELIS.difficulty && random() < 0.2 ? "solo" : "pplns";
    const minimum = pool.minimum * (random() < 0.75 ? 1 : 5);
    const terms = { scheme, minimum, balance: minimum * random() } as const;
    const range = nextPayout(minerOf(rig, pool, terms), stateOf(rig, pool));
    if (range.kind !== "expected") continue;
    const wait_ms = playOut(rig, pool, terms, range.high_ms, random);
    const tally = range.isLuck ? percent : plain;
    tally.shown += 1;
    tally.held += Number(wait_ms >= range.low_ms && wait_ms <= range.high_ms);
  }
  return { percent, plain };
}

const rateOf = ({ shown, held }: Tally) => held / shown;
const describe = (tally: Tally) => `${tally.shown} held ${(100 * rateOf(tally)).toFixed(1)} %`;

test.each(Object.entries(ROUTINES))(
  `forecasts for %s rigs hold as often as they claim, with seed ${SEED}`,
  (name, routine) => {
    const random = seeded(SEED);
    const results = Object.entries(POOLS).map(([title, pool]) => {
      const { percent, plain } = measure(pool, routine, random);
      const line = `${name} on ${title}: of ${CASES}, with a percentage ${describe(percent)}, without ${describe(plain)}`;
      // biome-ignore lint/suspicious/noConsole: these are the figures of the benchmark.
      if (import.meta.env.VITE_CASES) console.log(line);
      return { percent, plain, line };
    });
    for (const { percent, plain, line } of results) {
      if (name === "new") expect(percent.shown, line).toBe(0);
      if (percent.shown >= MEASURABLE) {
        expect(rateOf(percent), line).toBeGreaterThanOrEqual(0.85);
        expect(rateOf(percent), line).toBeLessThanOrEqual(0.97);
      }
      // A range without a percentage must still be of use.
      if (plain.shown >= MEASURABLE) expect(rateOf(plain), line).toBeGreaterThanOrEqual(0.8);
      // A weekday rig's last day is empty for a quarter of the week.
      const forecasts = (percent.shown + plain.shown) / CASES;
      expect(forecasts, line).toBeGreaterThan(name === "weekday" ? 0.7 : 0.99);
    }
    // Luck dominates on the Monero pool, so its page must not avoid the percentage.
    if (name === "steady" || name === "evening") {
      expect(results[0]?.percent.shown).toBeGreaterThan(0.8 * CASES);
    }
  },
  600_000,
);
