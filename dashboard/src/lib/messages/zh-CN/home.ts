import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../home";

export const home = {
  title: (pool) => `在 ${pool} 挖 ${coin.display_name}`,
  intro: "将矿机连接到矿池，收益自动支付到您自己的钱包。无需注册，每笔奖励均可核验。",
  offer: {
    schemes: "收益模式",
    range: (lowest, highest) => `${lowest} 至 ${highest}`,
  },
  start: "开始挖矿",
  rules: "了解规则",
  hashrate: {
    title: "矿池算力",
    ten_minutes: "10 分钟",
    one_hour: "1 小时",
    one_day: "24 小时",
    hint: "根据此时段内已接受份额的难度估算。份额越少，估算越不精确。",
    error: (percent) => `±${percent}`,
  },
  round: {
    title: "当前轮次",
    effort: "当前努力值",
    since: "距上次爆块",
    expected: "预计爆块间隔",
    longer: "轮次更长的概率",
    mean: (blocks) => `近 ${blocks} 块平均努力值`,
    found: "爆块数",
    none: "暂无区块",
    bar: (percent) => `当前轮次努力值：平均值的 ${percent}`,
    nextPayout: "下次支付",
    payoutPaused: "已暂停",
    payoutOpen: "进行中",
    payoutSoon: "达到起付额即支付",
  },
  stats: {
    networkHashrate: "全网算力",
    difficulty: "全网难度",
    every: (time) => `出块时间 ${time}`,
    height: "区块高度",
    stable: (height) => `稳定高度 ${height}`,
    reward: "区块奖励",
    rewardNote: "不含交易手续费",
    miners: "在线矿工",
    workersNote: (workers) => `${workers} 台矿机`,
    shares: "已接受份额",
    refused: (percent) => `拒绝率 ${percent}`,
    fee: "矿池费率",
    others: (count) => `，另有 ${count} 种模式`,
    minimum: "起付额",
    interval: (every) => `支付间隔 ${every}`,
  },
  blocks: {
    title: "最新区块",
    all: "全部区块",
  },
  connect: {
    title: "连接矿池",
    get intro() {
      return `使用任意 ${coin.display_name} 挖矿软件连接，用户名填写您的地址。无需注册。`;
    },
    more: "挖矿配置",
    user: "用户名",
    example: "YOUR_ADDRESS.rig1",
    copyUser: "复制用户名格式",
    copy: "复制矿池地址",
    node: (id) => `节点 ${id}`,
    none: "矿池尚未公布连接信息，请联系矿池运营方。",
  },
} satisfies Translation<typeof english.home>;
