import { coin } from "@/coins/current";
import { byCode } from "../translation";

export const status = {
  title: "Status",
  intro: "Whether the pool is working now, and what has happened recently.",
  health: {
    healthy: "All systems operational",
    degraded: "Degraded",
  },
  mining: "Mining continues and shares are credited.",
  about: {
    healthy: "All nodes are online, serving miners and up to date.",
    degraded: "Part of the pool is not working normally.",
    maintenance: "Miners use the other nodes in the meantime.",
  },
  delayedThrough: (providers: string) => `Payouts through ${providers} are delayed`,
  delayed: {
    title: "Payouts are delayed",
    text: "Balances will be paid when payouts resume.",
  },
  nodes: "Regions",
  columns: {
    node: "Region",
    state: "Status",
    since: "Uptime",
    rate: "Hashrate",
    ping: "Ping",
  },
  serving: "Serving miners",
  notServing: "Not serving",
  maintenance: "Under maintenance",
  away: "Offline",
  unknown: "Unknown",
  thisNode: "serves this page",
  milliseconds: (ms: string) => `${ms} ms`,
  pingHint: "Round-trip time from your browser to the node.",
  outages: {
    title: "Outages in the last 24 hours",
    row: (duration: string) => `No shares were accepted for ${duration}`,
  },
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

export const trouble = {
  outage: {
    title: "The pool is offline: shares are not credited",
    text: "No node can accept shares at the moment. Miners are disconnected, so that they switch to their backup pool until this one is back. Balances are not affected.",
  },
  cutOff: {
    title: "This server cannot reach the pool",
    text: "It accepts no shares, and its figures may be out of date. The pool’s other servers may be working, so point your miner at one of them. Balances are not affected.",
  },
  exhausted: {
    title: "Pay per share is suspended: PPLNS applies",
    text: "The pool’s reserve has run out. Until it is refilled, PPS and FPPS shares earn under PPLNS, when the pool finds a block. Balances are not affected.",
  },
  stopped: {
    title: "Pay per share has stopped: shares are not accepted",
    text: "The pool’s reserve has run out. Until it is refilled, PPS and FPPS miners are disconnected, so that they switch to their backup pool. Balances are not affected.",
  },
} as const;
