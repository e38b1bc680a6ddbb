import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../home";

export const home = {
  title: (pool) => `在 ${pool} 挖 ${coin.display_name}`,
  terms: {
    fee: (fee) => `费率 ${fee}`,
    fees: (lowest, highest) => `费率 ${lowest} 至 ${highest}`,
    minimum: (amount) => `${amount} ${coin.symbol} 起付`,
    anonymous: "无需注册",
    fiat: (providers) => `可选 ${providers} 收款`,
  },
  start: "开始挖矿",
  connect: {
    title: "服务器",
    more: "全部地区",
    user: "用户名：YOUR_ADDRESS.rig1",
    copy: "复制服务器",
    none: "矿池尚未公布连接信息，请联系矿池运营方。",
  },
  stats: {
    hashrate: "矿池算力",
    share: (percent) => `占全网 ${percent}`,
    miners: "在线矿工",
    workersNote: (workers) => `${workers} 台矿机`,
    lastBlock: "上次爆块",
    found: (count) => `累计 ${count} 个`,
    paid: "累计支付",
    earnings: "日收益",
    perRate: (unit) => `每 ${unit}`,
  },
  network: {
    hashrate: "全网算力",
    difficulty: "全网难度",
    height: "区块高度",
    price: (symbol) => `${symbol} 币价`,
  },
  blocks: "最新区块",
  round: {
    next: "下一个区块",
    effort: (percent) => `工作量比 ${percent}`,
    expected: (time) => `约 ${time}`,
  },
  chart: "算力走势",
} satisfies Translation<typeof english.home>;
