// The panel's overview: the to-do list, the figures and the nodes.

import { count } from "./panel";

export const overview = {
  title: "Overview",
  stopped: (coin: string) => `No node admits ${coin} miners.`,
  cutOff: "This node is cut off. Open the admin panel on another node.",
  delayed: (coin: string, providers: string) =>
    `${coin} payouts${providers && ` through ${providers}`} are delayed.`,
  lastBlock: "Last block",
  noBlock: "None yet",
  luck: "Luck",
  recentBlocks: (found: number, orphaned: number, expected: number) =>
    `${found} found, ${orphaned} orphaned, ${expected.toFixed(1)} expected`,
  nextPayout: "Next payout",
  payoutStates: {
    paused: "Paused",
    approval: "Awaits approval",
    delayed: "Delayed",
    sending: "On its way",
    nobody: "Nobody is due",
    due: "Due now",
  },
  payoutSum: (amount: string, miners: number) => `${amount} to ${count(miners, "miner")}`,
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
  nothingUrgent: "Nothing is urgent",
  advice: (number: number) => `Setup advice (${number})`,
  unknown: "Health unknown",
  unknownText: "Some checks are not responding, so this list may be incomplete or out of date.",
  severities: { critical: "Critical", warning: "Warning", info: "Info" },
  details: "Details",
  runbook: "Runbook",
  review: "Review",
  learners: {
    title: "Only one node votes, so the pool stops if that node fails.",
    detail: "Make two learners voters with raftpool cluster promote.",
  },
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
  showSteps: "Show steps",
  contact: "Miners cannot contact you. Add your email address or chat as a footer link.",
  addContact: "Add link",
  noChannel: {
    title: "No operator has a notification channel for alarms, so nobody receives them.",
    remedy:
      "Log in to the public site with the same password, and add or enable a contact under Account > Alerts.",
  },
  publicNames: "Miners lack a backup address. Give each node its own public name.",
  publicNamesSteps: {
    title: "Public names",
    text: "On each node, set the name or IP address at which miners reach it, and restart the node.",
    keys: '[public]\nminer_host = "node-1.pool.example"',
    topic: "clusters",
  },
  remoteBackups: "No backup has been copied off the pool’s hosts. Add a remote location.",
  remoteBackupsSteps: {
    title: "Remote backups",
    text: "On each node, name an S3-compatible bucket, the file with its secret key and a file with a passphrase of your choice, and restart the node. Keep a copy of the passphrase, which every restore needs. `raftpool doctor` tests the bucket.",
    keys: [
      "[backup.remote]",
      'url = "https://s3.eu-central-1.amazonaws.com"',
      'region = "eu-central-1"',
      'bucket = "raftpool-backups"',
      'key_id = "ACCESS_KEY_ID"',
      'secret_key_file = "/etc/raftpool/secrets/backup-secret-key"',
      'passphrase_file = "/etc/raftpool/secrets/backup-passphrase"',
    ].join("\n"),
    topic: "backups",
  },
  copyKeys: "Copy configuration",
  manual: (topic: string) => `For details, run \`raftpool help ${topic}\`.`,
  /** By runbook, for findings whose own summary is technical. */
  findings: {
    DaemonUnhealthy: "A daemon is not in use.",
    DaemonsDisagree: "The daemons disagree about the chain.",
    ForeignSpend: "The wallet sent a transaction that the pool did not expect.",
    GatewayUnavailable: "A payment gateway is unavailable.",
    LuckImplausible: "A miner or the pool finds implausibly few blocks.",
    MiningInterrupted: "Mining keeps stopping.",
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

export const secondFactor = {
  optional: "Your account is protected only by a password.",
  required: "Changes need two-factor authentication (2FA), which your account lacks.",
  where: "Log in to the public site with this account, and set up 2FA under Account > Settings.",
  delay:
    "If your account is more than an hour old, changes then wait 48 hours, unless a command on a node ends the wait.",
  setUp: "Set up 2FA",
  waiting: (time: string) => `Your 2FA is new, so you can make changes only from ${time}.`,
  endWait: "If you added it yourself, end the wait with this command on a node:",
  command: (name: string, role: string) =>
    `raftpool account role CONFIG ${name} ${role} --reason "2FA verified"`,
  copy: "Copy command",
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
  maintenance: "Under maintenance",
  notServing: "Not serving",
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
