import type { Translation } from "../../translation";
import type * as english from "../blocks";

export const schemes = {
  names: { pplns: "PPLNS", pps: "PPS", fpps: "FPPS", solo: "Solo" },
  about: {
    pplns: "每个区块的奖励按矿工近期的工作量比例分配。",
    pps: "无论矿池是否爆块，每个份额都按期望价值立即入账。",
    fpps: "在 PPS 的基础上，另加全网平均交易手续费。",
    solo: "爆块的矿工获得扣除矿池费用后的全部奖励。",
  },
} satisfies Translation<typeof english.schemes>;

export const blocks = {
  title: "区块",
  intro: "矿池挖出的所有区块，包括孤块。",
  columns: {
    height: "高度",
    hash: "哈希",
    state: "状态",
    finder: "爆块矿工",
    scheme: "模式",
    effort: "努力值",
    reward: "奖励",
    found: "爆块时间",
  },
  states: { maturing: "待成熟", settled: "已入账", orphaned: "孤块" },
  filters: { all: "全部", maturing: "待成熟", settled: "已入账", orphaned: "孤块" },
  filter: "按状态筛选",
  maturity: "区块稳定进度",
  passed: (passed, all) => `${passed}/${all}`,
  expected: "预估奖励。区块稳定后才能确定准确金额。",
  anonymous: "匿名",
  hidden: "已隐藏",
  hiddenHint: "此地址的所有者选择不在公开列表中显示。其工作量和奖励与其他矿工一样记入账本。",
  empty: {
    title: "暂无区块",
    effort: (effort, expected) => `当前努力值为 ${effort}。矿池大约每 ${expected}爆一个块。`,
    idle: "目前没有活跃的矿工。",
    filtered: "没有处于此状态的区块。",
  },
  luck: {
    title: "矿池幸运值",
    intro: "努力值是挖出区块的实际工作量除以期望工作量。该值从不修正，运气不佳时也如实显示。",
    newest: (blocks) => `最近 ${blocks} 个`,
    all: (blocks) => `全部 ${blocks} 个`,
    mean: "平均努力值",
    band: (low, high) => `90% 的诚实矿池介于 ${low} 和 ${high} 之间`,
    inside: "正常范围",
    lucky: "运气极好",
    unlucky: "运气极差",
    none: "首次爆块后显示幸运值。",
    how: "努力值服从指数分布：37% 的轮次超过 100%，5% 超过 300%。轮次越多，正常范围越窄。",
    dots: "近期区块的努力值",
    dot: (height, effort) => `区块 ${height}：${effort}`,
  },
  late: {
    title: "延迟区块",
    columns: {
      late: "延迟高度",
      found: "爆块数",
      orphaned: "孤块数",
      worth: "相对准时的奖励",
    },
  },
  hints: {
    effort:
      "矿池自上一个区块以来的工作量，除以每个区块的期望工作量。100% 为平均水平，越低越幸运。超过 100% 属正常现象，37% 的轮次会出现。",
  },
} satisfies Translation<typeof english.blocks>;
