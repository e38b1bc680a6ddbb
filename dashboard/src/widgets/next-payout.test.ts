import { expect, test } from "vitest";
import type { Miner, Network, Pool } from "@/api/types";
import { isPaidPerShare } from "@/lib/earnings";
import { SPAN } from "@/lib/time";
import { SEED, seeded } from "@/testing/random";
import { recorded } from "@/testing/recorded";
import {
  describePayout,
  firstPayout,
  nextPayout,
  type PoolState,
  type Service,
} from "./next-payout";

const { SECOND, MINUTE, HOUR, DAY } = SPAN;
const CONFIRM_MS = 2 * HOUR;
const NEXT_RUN_MS = 20 * MINUTE;
const DIFFICULTY = 5e11;
/** A block's reward after a fee of 1%. */
const REWARD = 990_000_000;
const WINDOW_BLOCKS = 2;

const base = recorded("/api/v1/miners/{address}");
/** It earns 100 an hour, and has half of its minimum. */
const MINER: Miner = {
  ...base,
  scheme: "pps",
  history: null,
  payout_provider: null,
  next_sale: null,
  payout_threshold_atomic: "1000",
  fee_margin_atomic: null,
  balance_atomic: "500",
  immature_atomic: "0",
  in_flight_atomic: "0",
  selling_atomic: "0",
  estimated_day_atomic: "2400",
};
const READY = { balance_atomic: "1000" };
const IDLE = { workers: { ...base.workers, active: 0 } };

/** The time is 0, and payouts run every hour. */
const WORKING: Service = {
  is_mining_stopped: false,
  is_cut_off: false,
  delayed_methods: [],
};

function stateWith(payouts: Partial<Pool["payouts"]> = {}, more: Partial<Pool> = {}): PoolState {
  const pool = recorded("/api/v1/pool");
  const schemes = (["pplns", "solo"] as const).map((name) => ({
    name,
    fee_bps: 100,
    is_default: false,
  }));
  return {
    pool: {
      ...pool,
      settings: pool.settings && { ...pool.settings, schemes, payout_interval_ms: HOUR },
      payouts: { ...pool.payouts, next_earliest_at_ms: NEXT_RUN_MS, ...payouts },
      ...more,
    },
    network: {
      difficulty: String(DIFFICULTY),
      next_reward_atomic: "1000000000",
      average_fees_atomic: "0",
      block_time_ms: CONFIRM_MS / 60,
      stability_heights: 60,
    } as Network,
    nodes: WORKING,
    isReserveStopped: false,
    isClosed: false,
    now_ms: 0,
  };
}

const next = (change: Partial<Miner>, state = stateWith()) =>
  nextPayout({ ...MINER, ...change }, state);
const between = (low_ms: number, high_ms: number) => ({
  kind: "expected",
  isLuck: false,
  assumesNonstop: expect.any(Boolean),
  low_ms: expect.closeTo(low_ms),
  high_ms: expect.closeTo(high_ms),
});

test("the missing amount has to be mined, and then waits for a payout", () => {
  expect(next({})).toEqual(between(5 * HOUR, 6 * HOUR));
  expect(next({ debt_atomic: "100" })).toEqual(between(6 * HOUR, 7 * HOUR));
  expect(next({ ...IDLE, immature_atomic: "500" })).toEqual(between(NEXT_RUN_MS, 3 * HOUR));
  expect(next({ ...IDLE, is_payout_requested: true })).toEqual(between(NEXT_RUN_MS, NEXT_RUN_MS));
  expect(next({ ...READY, wallet_payouts_from_ms: DAY })).toEqual(between(DAY, DAY + HOUR));
  expect(next(READY, stateWith({ next_earliest_at_ms: -1 }))).toEqual({ kind: "due" });
});

test("funds that wait count from the end of their wait, and earnings are paid meanwhile", () => {
  const waiting = (payable_atomic: string, until_ms: number) => ({
    waiting: { amount_atomic: "400", payable_atomic, until_ms },
  });
  expect(next({ ...READY, ...IDLE, ...waiting("600", DAY) })).toEqual(between(DAY, DAY + HOUR));
  expect(next({ ...READY, ...waiting("600", DAY) })).toEqual(between(4 * HOUR, 5 * HOUR));
  // The whole balance reaches the minimum after five hours, and the payable part after nine.
  expect(next(waiting("100", DAY))).toEqual(between(9 * HOUR, 10 * HOUR));
  expect(next(waiting("100", 7 * HOUR))).toEqual(between(7 * HOUR, 8 * HOUR));
  expect(next({ balance_atomic: "1400", ...waiting("1000", DAY) })).toEqual(next(READY));
});

test("a balance that the daily limit keeps out is not called due", () => {
  expect(next({ ...READY, waits_for_daily_limit: true })).toEqual({ kind: "limit" });
});

test("a closed coin has no forecast, but still states a payout that is on its way", () => {
  const state = { ...stateWith(), isClosed: true };
  expect(next(READY, state)).toEqual({ kind: "closed" });
  expect(next({ in_flight_atomic: "7" }, state)).toEqual({ kind: "sending", amount: 7n });
});

test.each([
  [59.7 * MINUTE, 1.1 * HOUR, "Next payout in about 1 h"],
  [2 * MINUTE, 40 * HOUR, "Next payout within 40 h"],
  [HOUR, 40 * HOUR, "Next payout in 1 h to 40 h"],
])("a range from %i to %i ms reads %s", (low_ms, high_ms, text) => {
  const range = { kind: "expected", isLuck: false, assumesNonstop: false } as const;
  expect(describePayout({ ...range, low_ms, high_ms }).replaceAll("\u00a0", " ")).toBe(text);
});

test.each([
  [255, 0],
  [256, 1],
  [1_000, 3],
])("a queue of %i miners can take %i more payouts", (miners, more) => {
  const state = stateWith({ queue: { index: 1, miners, amount_atomic: "1" } });
  expect(next(READY, state)).toEqual(between(NEXT_RUN_MS, NEXT_RUN_MS + more * 125 * SECOND));
});

test("a balance at the minimum must still cover its network fee", () => {
  const fee = { fee_margin_atomic: "100" };
  expect(next(fee)).toEqual(between(5 * HOUR, 7 * HOUR));
  expect(next({ ...fee, ...READY })).toEqual(between(NEXT_RUN_MS, 2 * HOUR));
  expect(next({ ...fee, ...READY, ...IDLE })).toEqual({ kind: "fee" });
  expect(next({ ...fee, balance_atomic: "1100" })).toEqual(between(NEXT_RUN_MS, NEXT_RUN_MS));
});

test("a gateway has its own minimum, and ignores the schedule of payouts", () => {
  expect(next({ payout_provider: "paypal", sale_minimum_atomic: "600" })).toEqual(
    between(HOUR, HOUR),
  );
  expect(next({ payout_provider: "paypal", sale_minimum_atomic: null }).kind).toBe("unknown");
});

const SELLER = { payout_provider: "paypal", sale_minimum_atomic: "1000", ...READY } as const;

test("a sale waits for both its day and the minimum", () => {
  const seller = {
    ...SELLER,
    next_sale: { state: "scheduled", earliest_at_ms: 3 * HOUR },
  } as const;
  expect(next(seller)).toEqual(between(3 * HOUR, 3 * HOUR));
  expect(next({ ...seller, balance_atomic: "500" })).toEqual(between(5 * HOUR, 5 * HOUR));
});

test.each([
  ["due", "0", { kind: "due" }],
  ["daily_limit", "0", { kind: "limit" }],
  ["paused", "0", { kind: "delayed" }],
  ["delayed", "0", { kind: "delayed" }],
  ["sending", "0", { kind: "unknown" }],
  ["approval", "7", { kind: "approval", amount: 7n }],
] as const)("the ledger's decision %s is shown", (state, selling_atomic, expected) => {
  expect(next({ ...SELLER, selling_atomic, next_sale: { state, earliest_at_ms: null } })).toEqual(
    expected,
  );
});

test.each([
  ["wallet", ["delayed", "due"]],
  ["paypal", ["expected", "delayed"]],
  ["stripe", ["expected", "due"]],
] as const)("a delay of %s concerns only its own miners", (method, kinds) => {
  const nodes = { ...WORKING, delayed_methods: [method] };
  expect([READY, SELLER].map((miner) => next(miner, { ...stateWith(), nodes }).kind)).toEqual(
    kinds,
  );
});

test("an outage, a pause or an open payout is stated instead of a time", () => {
  const state = stateWith();
  const open = { ...IDLE, balance_atomic: "0", in_flight_atomic: "5000" };
  const open_payouts = recorded("/api/v1/payouts").items.map((one) => ({
    ...one,
    awaits_approval: true,
  }));
  expect(next(open)).toEqual({ kind: "sending", amount: 5000n });
  expect(next(open, stateWith({ open_payouts }))).toEqual({ kind: "approval", amount: 5000n });
  const kindIn = (change: Partial<Service>, miner: Partial<Miner> = open) =>
    next(miner, { ...state, nodes: { ...WORKING, ...change } }).kind;
  expect(kindIn({ is_cut_off: true })).toBe("unknown");
  expect(kindIn({ is_mining_stopped: true, delayed_methods: ["wallet"] })).toBe("outage");
  expect(kindIn({ is_mining_stopped: true })).toBe("sending");
  expect(kindIn({ is_mining_stopped: true }, {})).toBe("short");
  expect(kindIn({ delayed_methods: ["wallet"] })).toBe("delayed");
  expect(kindIn({ delayed_methods: ["wallet"] }, READY)).toBe("delayed");
  expect(next(READY, stateWith({ paused_reason: "maintenance" })).kind).toBe("paused");
  expect(next({ ...READY, on_hold: true }).kind).toBe("held");
});

test("no time is promised for a balance that is not growing", () => {
  const short = { kind: "short", amount: 500n };
  expect(next(IDLE)).toEqual(short);
  expect(next({}, { ...stateWith(), isReserveStopped: true })).toEqual(short);
});

test("an evening rig has a forecast while it is off, and a new one's names its assumption", () => {
  const hours = Array.from({ length: 24 }, (_, hour) => (hour < 8 ? 3 : 0));
  const history = { hours, days: [1, 1], shares_of_day: Number.POSITIVE_INFINITY };
  expect(next({ ...IDLE, history })).toEqual({
    ...between(NEXT_RUN_MS, (5 + 16 + 1) * HOUR),
    assumesNonstop: false,
  });
  expect(next({})).toMatchObject({ assumesNonstop: true });
  expect(next(READY)).toMatchObject({ assumesNonstop: false });
});

test("the payouts of several addresses that are on their way are added up", () => {
  const miners = ["3193", "0", "2051"].map((in_flight_atomic) => ({ ...MINER, in_flight_atomic }));
  expect(firstPayout(miners, stateWith())).toEqual({ kind: "sending", amount: 5244n });
});

test("several addresses show the earliest payout", () => {
  const miners = [IDLE, {}, READY].map((change) => ({ ...MINER, ...change }));
  expect(firstPayout(miners, stateWith())).toEqual(next(READY));
});

type Case = {
  scheme: Miner["scheme"];
  /** The pool's average time between blocks, and the miner's part of its hashrate. */
  block_ms: number;
  part: number;
  /** The minimum payout, and the pool's and the miner's time of mining so far, all in blocks. */
  minimum: number;
  poolAge: number;
  minerAge: number;
};

/** The miner's part of the PPLNS window after the pool has done `work` more blocks of work. */
const windowPart = ({ part, poolAge, minerAge }: Case, work: number) =>
  (part * Math.min(WINDOW_BLOCKS, minerAge + work)) / Math.min(WINDOW_BLOCKS, poolAge + work);

/** Draws blocks or shares until the balance is payable, and returns the time of the next payout. */
function simulate(example: Case, random: () => number): number {
  const { scheme, block_ms, part, minimum } = example;
  const share_ms = 10 * SECOND;
  const isPerShare = scheme === "pps" || scheme === "fpps";
  const gap_ms = { pplns: block_ms, solo: block_ms / part, pps: share_ms, fpps: share_ms }[scheme];
  let time_ms = 0;
  for (let earned = 0; earned < minimum;) {
    time_ms -= gap_ms * Math.log(random());
    earned +=
      scheme === "pplns" ? windowPart(example, time_ms / block_ms) : (part * gap_ms) / block_ms;
  }
  const payable_ms = time_ms + (isPerShare ? 0 : CONFIRM_MS);
  return NEXT_RUN_MS + Math.ceil((payable_ms - NEXT_RUN_MS) / HOUR) * HOUR;
}

function predict(example: Case) {
  const { scheme, block_ms, part, minimum, poolAge } = example;
  const atomic = (blocks: number) => String(Math.round(blocks * REWARD));
  const pplns_hashrate = (DIFFICULTY * SECOND) / block_ms;
  const window = {
    blocks_of_work: String(Math.min(WINDOW_BLOCKS, poolAge)),
    blocks_of_work_max: String(WINDOW_BLOCKS),
  };
  const miner = {
    scheme,
    balance_atomic: "0",
    payout_threshold_atomic: atomic(minimum),
    estimated_day_atomic: atomic((part * DAY) / block_ms),
    if_block_now_atomic: atomic(scheme === "pplns" ? windowPart(example, 0) : 0),
  };
  // The blocks of other schemes pay this miner nothing.
  return next(miner, stateWith({}, { window, pplns_hashrate, hashrate: 3 * pplns_hashrate }));
}

const SIZES = [
  { block_ms: 29 * DAY, part: 0.5, minimum: 1 / 60 },
  { block_ms: 29 * DAY, part: 0.01, minimum: 1 / 60 },
  { block_ms: DAY, part: 0.002, minimum: 1 / 60 },
  { block_ms: HOUR, part: 0.1, minimum: 3.33 },
  { block_ms: 17 * SECOND, part: 0.0005, minimum: 0.23 },
];
const ESTABLISHED = { poolAge: 9, minerAge: 9 };
const CASES = SIZES.flatMap((size): Case[] => [
  ...(["pplns", "solo", "pps", "fpps"] as const).map((scheme) => ({
    scheme,
    ...size,
    ...ESTABLISHED,
  })),
  { scheme: "pplns", ...size, poolAge: 9, minerAge: 0.01 },
  { scheme: "pplns", ...size, poolAge: 0.2, minerAge: 0.05 },
]);

test.each(CASES)(`the range holds about 9 times in 10 with seed ${SEED}: %j`, (example) => {
  const range = predict(example);
  if (range.kind !== "expected") throw new Error(`no range: ${range.kind}`);
  const random = seeded(SEED);
  const isLuck = !isPaidPerShare(example.scheme);
  const times = Array.from({ length: isLuck ? 1_000 : 40 }, () => simulate(example, random));
  // The luck of single shares is lost in the rounding of the displayed times.
  const slack = isLuck ? 0 : 0.03;
  const held = times.filter(
    (time) => time >= range.low_ms * (1 - slack) && time <= range.high_ms * (1 + slack),
  );
  expect(held.length / times.length).toBeGreaterThan(0.85);
  // The range includes a whole payout interval, so a narrow one holds more often.
  if (range.high_ms - range.low_ms > 10 * HOUR)
    expect(held.length / times.length).toBeLessThan(0.95);
  else expect(range.high_ms - range.low_ms).toBeLessThan(1.5 * HOUR);
});
