import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../charts";

export const charts = {
  range: "时间范围",
  ranges: { day: "24小时", week: "7天", month: "30天", quarter: "90天" },
  asTable: "显示表格",
  asChart: "显示图表",
  time: "时间",
  payout: "支付",
  latestPayouts: (count) => `最近 ${count} 笔支付`,
  hashrate: "算力",
  shares: "份额",
  refused: "拒绝",
  none: "此时段没有份额。",
  failed: "无法显示此图表。",
  summary: (low, high, mean, span) => `${span}内介于 ${low} 和 ${high} 之间，平均 ${mean}。`,
  average: (mean, span) => `${span}内平均 ${mean}。`,
  blocksFound: (count) => `矿池区块：${count}`,
  payoutOf: (amount) => `支付 ${amount} ${coin.symbol}`,
} satisfies Translation<typeof english.charts>;
