import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../payouts";

export const payouts = {
  title: "支付",
  schedule: {
    title: "支付计划",
    threshold: "起付额",
    interval: "支付间隔",
    next: "下次支付最早时间",
    now: "现在",
    open: "进行中",
    none: "无",
    feePayer: {
      miners: "网络手续费由矿工承担",
      pool: "网络手续费由矿池承担",
    },
    queue: "待支付",
    queueNote: (miners) => `${miners} 个地址`,
    daily: "每日限额",
    unlimited: "不限",
    paused: (reason) => `支付已暂停：${reason}`,
  },
  books: {
    title: "矿池资金",
    intro: "矿池收到过的每一笔资金，都恰好归入以下一个类别。",
    balances: "矿工余额",
    in_flight: "支付中",
    selling: "出售中",
    bought: "已从矿工买入",
    undistributed: "已结算，待分配",
    paid: "已支付给矿工",
    networkFees: "网络手续费",
    fees: "矿池费用",
    reserve: "PPS 和 FPPS 储备金",
    incentives: "激励预留",
    bonus: "奖金池",
    other: "舍入差额、捐赠和手续费预算",
    immature: "待成熟区块的预期收入",
    owed: "应付矿工",
    covered: "账本资金足以覆盖全部应付款",
    sum: "合计",
  },
  reserve: {
    title: "储备金",
    intro: "PPS 和 FPPS 份额由储备金立即结算，储备金来自这两种模式下挖出的区块。",
  },
  columns: {
    id: "编号",
    time: "创建时间",
    state: "状态",
    transaction: "交易",
    payees: "收款地址数",
    amount: "金额",
    fee: "网络手续费",
    confirmations: "确认数",
  },
  number: (id) => `#${id}`,
  empty: {
    title: "暂无支付记录",
    text: (minimum) => `余额达到 ${minimum} ${coin.symbol} 即自动支付。首个区块入账后开始支付。`,
  },
} satisfies Translation<typeof english.payouts>;
