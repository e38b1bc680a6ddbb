import { byCode } from "../translation";

export const schemes = {
  names: /* @__PURE__ */ byCode({ pplns: "PPLNS", pps: "PPS", fpps: "FPPS", solo: "Solo" }),
  about: /* @__PURE__ */ byCode({
    pplns: "Each block reward is split among miners in proportion to their recent work.",
    pps: "Each share is credited immediately at its expected value, whether or not the pool finds a block.",
    fpps: "Like PPS, plus the network’s average transaction fees.",
    solo: "The miner who finds a block receives the full reward, minus the pool fee.",
  }),
} as const;

export const blocks = {
  title: "Blocks",
  intro: "All blocks found by the pool, including orphaned blocks.",
  columns: {
    height: "Height",
    hash: "Hash",
    state: "Status",
    finder: "Found by",
    scheme: "Scheme",
    effort: "Effort",
    reward: "Reward",
    found: "Found",
  },
  states: { maturing: "Maturing", settled: "Credited", orphaned: "Orphaned" },
  filters: { all: "All", maturing: "Maturing", settled: "Credited", orphaned: "Orphaned" },
  filter: "Filter by status",
  maturity: "Progress until the block is stable",
  passed: (passed: number, all: number) => `${passed}/${all}`,
  expected: "Estimated reward. The exact amount is known once the block is stable.",
  anonymous: "anonymous",
  hidden: "hidden",
  hiddenHint:
    "The owner of this address has chosen to hide it from public lists. Its work and rewards are recorded in the ledger like any other miner’s.",
  empty: {
    title: "No blocks yet",
    effort: (effort: string, expected: string) =>
      `Current effort is ${effort}. The pool finds a block about every ${expected}.`,
    idle: "No miners are currently active.",
    filtered: "No blocks have this status.",
  },
  luck: {
    title: "Pool luck",
    intro:
      "Effort is the work spent on a block divided by the expected work. It is never adjusted, so bad luck is visible.",
    newest: (blocks: number) => `Last ${blocks}`,
    all: (blocks: number) => `All ${blocks}`,
    mean: "Average effort",
    band: (low: string, high: string) => `90% of honest pools fall between ${low} and ${high}`,
    inside: "Normal range",
    lucky: "Unusually lucky",
    unlucky: "Unusually unlucky",
    none: "Luck is shown after the first block.",
    how: "Effort is exponentially distributed: 37% of rounds exceed 100%, and 5% exceed 300%. The normal range narrows with more rounds.",
    dots: "Effort of recent blocks",
    dot: (height: string, effort: string) => `Block ${height}: ${effort}`,
  },
  late: {
    title: "Late blocks",
    columns: {
      late: "Heights late",
      found: "Found",
      orphaned: "Orphaned",
      worth: "Reward vs. on time",
    },
  },
  hints: {
    effort:
      "The pool’s work since the previous block, divided by the expected work per block. 100% is average, and lower is luckier. Values above 100% are normal and occur in 37% of rounds.",
  },
} as const;
