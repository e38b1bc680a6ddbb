import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../payout-request";

export const payoutRequest = {
  title: "申请支付",
  text: "领取低于起付额的余额，例如在停止挖矿时。每周可申请一次。",
  withFee: (balance, fee, highest) =>
    `您的余额为 ${balance} ${coin.symbol}。矿池将为网络手续费预扣约 ${fee} ${coin.symbol}，同批收款人较少时会更高，但不超过 ${highest} ${coin.symbol}。`,
  withUnknownFee: (balance, highest) =>
    `您的余额为 ${balance} ${coin.symbol}。网络手续费由您承担，金额尚不确定。手续费高于 ${highest} ${coin.symbol} 时，支付将等待。`,
  remainder: "预扣手续费中未用完的部分会退回余额。除非您继续挖矿，否则这不足以再次支付。",
  earning: "不包括确认中的收益，以及您最后的份额今后可能获得的收益。",
  submit: "提交申请",
  empty: "您没有可支付的余额。",
  tooSmall: (balance, minimum) =>
    `您的余额 ${balance} ${coin.symbol} 不足以承担网络手续费。至少需要 ${minimum} ${coin.symbol} 才能支付。`,
  tooSoon: (time) => `您在最近一周内已申请过支付。${time} 起可再次申请。`,
  open: "已申请支付，将排在已到期的支付之后。若网络手续费连续一周过高，申请将失效。",
  held: "矿池运营方已暂停此地址的支付。",
  gateway: "此地址目前不向钱包支付，因此无法申请支付。",
} satisfies Translation<typeof english.payoutRequest>;
