import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../calculator";

export const calculator = {
  title: "收益计算器",
  intro: "按当前全网难度估算平均收益。",
  hashrate: "您的算力",
  unit: "单位",
  power: "功耗（W）",
  priceIn: (currency) => `每度电价（${currency}）`,
  optional: "可选",
  scheme: "收益模式",
  badNumber: "请输入大于零的数字。",
  badCost: "请输入数字，或留空。",
  noHashrate: "估算结果将显示在这里。",
  profit: (amount) => `利润 ${amount}`,
  powerCost: (cost) => `利润已扣除每天 ${cost} 的电费。`,
  periods: { day: "每天", week: "每周", month: "30 天" },
  daily: "日收益",
  solo: "Solo 挖矿要么获得整个区块奖励，要么没有收益，因此短期内常常没有收益。",
  assumes: (difficulty) => `按全网难度 ${difficulty} 计算，已扣除各模式的费用。`,
  coinPrice: (price) => `法币金额按当前币价每 ${coin.symbol} ${price} 计算。`,
  exceedsNetwork: "此算力超过全网算力，难度将会上升。估算值以全网所有区块的奖励为上限。",
  noReward: "暂时无法获取区块奖励。",
} satisfies Translation<typeof english.calculator>;
