import type { Translation } from "../../translation";
import type * as english from "../destination";

export const destination = {
  title: "收款账户",
  text: "矿池会买入您的余额，并付款到此账户而不是您的钱包。如果不是您的账户，请将其移除。",
  unreadable: "（此节点无法解密该账户）",
  unsigned: "等待您的钱包签名",
  unsignedText:
    "签名之前，款项仍支付到您的钱包。如果此收款账户不是您设置的，请勿签名，并保护您的账户。",
  waitingText: (time) =>
    `您的余额将保留至 ${time} 以等待签名，之后支付到您的钱包。如果此收款账户不是您设置的，请勿签名，并保护您的账户。`,
  pending: (time) => `将于 ${time} 生效`,
  active: "已生效",
  review: "核对并签名",
  signTitle: "确认收款账户",
  signText:
    "签名后，此地址的款项将支付到消息中注明的 PayPal 或 Stripe 账户。请仅在该账户属于您时签名。",
  submit: "确认收款账户",
  remove: "移除收款账户",
} satisfies Translation<typeof english.destination>;
