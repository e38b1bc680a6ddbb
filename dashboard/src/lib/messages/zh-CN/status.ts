import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../status";

export const status = {
  title: "状态",
  intro: "矿池当前的运行状况及近期事件。",
  health: {
    healthy: "所有系统运行正常",
    degraded: "部分异常",
  },
  mining: "挖矿照常进行，份额正常计入。",
  about: {
    healthy: "所有节点均在线、服务正常且已同步。",
    degraded: "矿池的部分功能异常。",
    maintenance: "在此期间，矿机使用其他节点。",
  },
  delayedThrough: (providers) => `${providers} 支付延迟`,
  delayed: {
    title: "支付延迟",
    text: "支付恢复后将发放余额。",
  },
  nodes: "地区",
  columns: {
    node: "地区",
    state: "状态",
    since: "运行时长",
    rate: "算力",
    ping: "延迟",
  },
  serving: "服务中",
  notServing: "未服务",
  maintenance: "维护中",
  away: "离线",
  unknown: "未知",
  thisNode: "当前节点",
  milliseconds: (ms) => `${ms} 毫秒`,
  pingHint: "从您的浏览器到该节点的往返时间。",
  outages: {
    title: "最近 24 小时的服务中断",
    row: (duration) => `持续 ${duration}未接受份额`,
  },
  incidents: {
    title: "事件记录",
    note: "支付暂停、支付取消和设置变更。这些事件来自账本，因此各节点显示的记录相同。",
    none: {
      title: "暂无事件",
      text: "支付从未暂停或取消，矿池设置也未曾更改。",
    },
    what: {
      payouts_paused: "支付已暂停",
      payouts_resumed: "支付已恢复",
      payouts_reconciled: "账本已与区块链对账",
      payout_rejected: "支付在签名前取消，余额已退回",
      payout_abandoned: "已签名的支付被放弃",
      settings_changed: "矿池设置已更改",
    },
    payout: (id) => `支付 ${id}`,
    settings: {
      schemes: "收益模式",
      default_scheme: "默认收益模式",
      pplns_fee_bps: "PPLNS 费率",
      solo_fee_bps: "Solo 费率",
      pps_fee_bps: "PPS 费率",
      fpps_fee_bps: "FPPS 费率",
      pplns_window_milli: "PPLNS 窗口（区块数）",
      get payout_threshold_atomic() {
        return `起付额（${coin.symbol}）`;
      },
      payout_interval_ms: "支付间隔",
      network_fee_payer: "网络手续费承担方",
      incentives: "返还、推荐或奖金",
    },
    values: { miners: "矿工", pool: "矿池", solo: "Solo" },
    changed: (name, before, after) => `${name}：${before} → ${after}`,
  },
} satisfies Translation<typeof english.status>;

export const trouble = {
  outage: {
    title: "矿池离线：份额不会计入",
    text: "目前没有节点能够接受份额。矿池会断开矿机，使其切换到备用矿池，直到本矿池恢复。余额不受影响。",
  },
  cutOff: {
    title: "此服务器无法连接矿池",
    text: "它目前不接受份额，显示的数据可能已过时。矿池的其他服务器可能仍在运行，请将矿机连接到其中一台。余额不受影响。",
  },
  exhausted: {
    title: "按份额付费已暂停：改用 PPLNS",
    text: "矿池储备金已耗尽。补足之前，PPS 和 FPPS 份额按 PPLNS 在矿池出块时结算。余额不受影响。",
  },
  stopped: {
    title: "按份额付费已停止：不再接受份额",
    text: "矿池储备金已耗尽。补足之前，矿池会断开 PPS 和 FPPS 矿机，使其切换到备用矿池。余额不受影响。",
  },
} satisfies Translation<typeof english.trouble>;
