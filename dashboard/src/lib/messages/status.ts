import { coin } from "@/coins/current";
import { byCode } from "../translation";

export const status = {
  title: "Status",
  intro:
    "Every node accepts miners, verifies shares and stores the full ledger. One node is the leader; if it fails, another takes over.",
  health: {
    healthy: "All systems operational",
    degraded: "Degraded",
    no_quorum: "No quorum: shares are not credited",
  },
  about: {
    healthy: "All nodes are online, serving miners and up to date.",
    degraded: "Mining continues and shares are credited. Part of the pool is not working normally.",
    no_quorum:
      "A majority of the nodes is not available. Miners keep their jobs, but shares are rejected with an explanation until a majority is back online. No accepted shares are lost.",
  },
  delayed: {
    title: "Payouts are delayed",
    text: "All nodes are serving miners and shares are credited. Balances will be paid when payouts resume.",
  },
  nodes: "Nodes",
  columns: {
    node: "Node",
    state: "Status",
    role: "Role",
    version: "Version",
    height: "Daemon height",
    applied: "Log index",
    since: "Uptime",
    connections: "Miners",
    rate: "Hashrate",
    ping: "Ping",
  },
  roles: /* @__PURE__ */ byCode({
    leader: "Leader",
    follower: "Follower",
    candidate: "Candidate",
    learner: "Learner",
    stopped: "Stopped",
    unreachable: "Offline",
  }),
  serving: "Serving miners",
  notServing: "Not serving",
  away: "Offline",
  thisNode: "serves this page",
  behind: (entries: string) => `${entries} behind`,
  milliseconds: (ms: string) => `${ms} ms`,
  pingHint: "Round-trip time from your browser to the node.",
  daemons: {
    title: "This node’s daemons",
    healthy: "In use",
    unhealthy: "Not in use",
    template: "Latest block template",
    age: (age: string) => `${age} old`,
    height: (height: string) => `height ${height}`,
  },
  node: {
    title: "This node",
    started: "Uptime",
    term: "Raft term",
    index: "Log index",
    digest: "Ledger digest",
    digestHint:
      "The digest is the same on every node at the same log index, which shows that their ledgers are identical.",
    payouts: "Payout status",
  },
  endpoints: "Mining endpoints",
  incidents: {
    title: "Event history",
    note: "Payout pauses, cancelled payouts and settings changes. These events come from the ledger, so every node shows the same history.",
    none: {
      title: "No events yet",
      text: "No payouts have been paused or cancelled, and the pool settings have not changed.",
    },
    what: {
      payouts_paused: "Payouts paused",
      payouts_resumed: "Payouts resumed",
      payouts_reconciled: "Ledger reconciled with the blockchain",
      payout_rejected: "Payout cancelled before signing; balances restored",
      payout_abandoned: "Signed payout abandoned",
      settings_changed: "Pool settings changed",
    },
    payout: (id: string) => `Payout ${id}`,
    settings: /* @__PURE__ */ byCode({
      schemes: "Reward schemes",
      default_scheme: "Default reward scheme",
      pplns_fee_bps: "PPLNS fee",
      solo_fee_bps: "Solo fee",
      pps_fee_bps: "PPS fee",
      fpps_fee_bps: "FPPS fee",
      pplns_window_milli: "PPLNS window (blocks)",
      get payout_threshold_atomic() {
        return `Minimum payout (${coin.symbol})`;
      },
      payout_interval_ms: "Payout interval",
      network_fee_payer: "Network fee paid by",
      incentives: "Rebates, referrals or bonus",
    }),
    values: /* @__PURE__ */ byCode({ miners: "Miners", pool: "Pool", solo: "Solo" }),
    changed: (name: string, before: string, after: string) => `${name}: ${before} → ${after}`,
  },
} as const;
