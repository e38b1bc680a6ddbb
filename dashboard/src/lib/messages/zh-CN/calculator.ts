import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../calculator";

export const calculator = {
  title: "收益计算器",
  intro: "按当前全网难度估算收益，并查看运气可能带来的波动。",
  hashrate: "您的算力",
  unit: "单位",
  power: "功耗（W）",
  price: "每度电价",
  priceIn: (currency) => `每度电价（${currency}）`,
  optional: "可选",
  scheme: "收益模式",
  get reward() {
    return `区块奖励（${coin.symbol}）`;
  },
  rewardHint: "下一个区块的奖励加平均手续费。也可输入其他数值。",
  badNumber: "请输入大于零的数字。",
  columns: {
    period: "周期",
    mean: "平均",
    spread: "90% 区间：",
    blocks: "矿池爆块数",
    power: "电费",
    revenue: "收入",
    profit: "利润",
  },
  periods: { day: "每天", week: "每周", month: "30 天" },
  blocksSolo: "您的爆块数",
  spreadNote: {
    shared: "爆块是随机的。矿池越小、周期越短，收益波动越大，但平均值不变。",
    solo: "Solo 挖矿要么获得整个区块奖励，要么没有收益，因此短期内常常没有收益。",
    fixed: "按份额结算，收益与运气无关。",
  },
  assumes: (difficulty, fee) => `按全网难度 ${difficulty}、费率 ${fee} 计算。`,
  coinPrice: (price) => `法币金额按当前币价每 ${coin.symbol} ${price} 计算。`,
  noReward: "暂时无法获取区块奖励，请手动输入。",
  chart: "收益区间",
} satisfies Translation<typeof english.calculator>;
