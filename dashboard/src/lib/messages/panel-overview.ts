// The panel's overview: the to-do list, the figures and the nodes.

import { count } from "./panel";

export const overview = {
  title: "Overview",
  hashrate: "Hashrate",
  miners: "Active miners",
  workers: (workers: number) => count(workers, "worker"),
  rejected: "Rejected shares",
  rejectedOf: (some: string, all: string) => `${some} of ${all} in 24 hours`,
  today: "Income today (UTC)",
  month: "Income in 30 days",
  wallet: "Wallet",
  walletHint:
    "The leader reads the wallet before each payout, so this balance can include funds that have been paid since.",
  checked: "Checked",
  unchecked: "Not yet",
  liabilities: "Owed now",
  price: (symbol: string, price: string) => `1 ${symbol} = ${price}`,
  noPrice: "No price",
};

export const todo = {
  title: "To do",
  none: "Nothing needs your attention",
  unknown: "Health unknown",
  unknownText: "Some checks are not responding, so this list may be incomplete or out of date.",
  severities: { critical: "Critical", warning: "Warning", info: "Info" },
  details: "Details",
  runbook: "Runbook",
  review: "Review",
  learners: "Only one node votes, so the pool stops if that node fails.",
  learnersText: "Make two learners voters with raftpool cluster promote.",
  payout: (id: number, sum: string) => `Payout ${id} needs approval: ${sum}.`,
  payments: (number: number, provider: string, sum: string) =>
    number === 1
      ? `1 ${provider} payment of ${sum} needs approval.`
      : `${number} ${provider} payments of ${sum} in total need approval.`,
  accounts: (number: number, hasMore: boolean) =>
    number === 1 && !hasMore
      ? "1 account needs approval."
      : `${hasMore ? "At least " : ""}${number} accounts need approval.`,
  offline: (id: number, isMining: boolean) =>
    `Node ${id} is offline.${isMining ? " Mining continues." : ""}`,
  secondFactor: "Your account is protected only by a password.",
  secondFactorText:
    "Set up two-factor authentication (2FA) in your account’s settings on the public site. Where 2FA is required, a first method counts after 48 hours, or once “raftpool account role” confirms it.",
  setUp: "Set up 2FA",
  /** By runbook, for findings whose own summary is technical. */
  findings: {
    DaemonUnhealthy: "A daemon is not in use.",
    DaemonsDisagree: "The daemons disagree about the chain.",
    ForeignSpend: "The wallet sent a transaction that the pool did not expect.",
    GatewayUnavailable: "A payment gateway is unavailable.",
    LuckImplausible: "A miner or the pool finds implausibly few blocks.",
    PayoutBacklog: "Miners wait hours for their payouts.",
    PayoutStuck: "A payout is stuck.",
    PriceSourceFaulty: "A price source is failing or disagrees.",
    PriceUnavailable: "The pool has no usable price.",
    SaleUnresolved: "A gateway payment needs your decision.",
    StrayBlocks: "The wallet received blocks that are not in the ledger.",
    WalletBelowLiabilities: "The wallet holds less than the pool owes.",
    LedgerMismatch: "The ledger differs from the chain or the wallet.",
  } as Record<string, string>,
};

export const nodes = {
  title: "Nodes",
  node: (id: number) => `Node ${id}`,
  roles: {
    leader: "Leader",
    follower: "Follower",
    candidate: "Candidate",
    learner: "Learner",
    stopped: "Stopped",
    unreachable: "Offline",
  },
  miningOnly: "Mining only",
  connections: (number: number) => count(number, "connection"),
  address: "Address",
  responding: "(serves this page)",
  version: "Version",
  uptime: "Uptime",
  term: "Raft term",
  index: "Log index",
  lag: "Replication lag (entries)",
  digest: "Ledger digest",
  daemon: (name: string) => `Daemon ${name}`,
  height: (height: string) => `Height ${height}`,
  unused: "Not in use",
  verification: "Share verification load",
  utilization: (percent: number, capacity: string) => `${percent}% of ${capacity} shares/s`,
  shareInterval: "Share interval",
  seconds: (seconds: number) => `${Number(seconds.toFixed(1))} s`,
  backup: "Last backup",
  copied: "Last backup copy",
  none: "None",
  certificates: {
    api: "API certificate expires",
    stratum: "Stratum certificate expires",
    peer: "Node certificate expires",
    authority: "Cluster CA expires",
  } as Record<string, string>,
};
