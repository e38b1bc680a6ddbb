import type { Translation } from "../../translation";
import type * as english from "../securing";

export const securing = {
  removed: "您将失去",
  restored: "将恢复为更改前的状态",
  kept: "近期更改且将保留：请确认属于您本人",
  nothing: "只有密码和会话会改变。",
  proceed: "继续",
  needs: (methods) => `重置密码还需要以下任一方式：${methods}。`,
  needsPrevious: (methods) => `请使用更改前的任一方式：${methods}。`,
  changed: (date) => `此账户的 2FA 方式于 ${date} 被更改。`,
  notMine: "这不是我设置的",
  notMineHint:
    "仅当更改是他人所为时才勾选。新的方式将被移除，原来的方式会重新生效，包括已丢失手机上的。",
  setUp: (date) => `设置于 ${date}`,
  off: {
    secondFactor: "双重验证（2FA）已关闭，仅凭密码即可登录。",
    turnOnSecondFactor: "开启 2FA",
    alerts: "提醒已关闭，矿机离线时您不会收到通知。",
    turnOnAlerts: "开启提醒",
  },
  gatewaysStop: (providers) =>
    `${providers} 支付将暂停，直到您的钱包重新签名。目前以此方式支付的余额将保留 7 天以等待签名，之后支付到该钱包；如果钱包已丢失，请先联系矿池运营方。`,
  gatewaysEnd: (providers) =>
    `${providers} 支付将终止，余额改为支付到钱包。如需恢复，须重新签名并等待 48 小时。`,
  commissionsEnd: "推荐佣金将停止，直到您重新选择佣金地址。",
  parts: {
    minimum_payout: "起付额",
    required_token: "必需的挖矿令牌（其矿机将停止）",
    token_requirement: "矿机须使用令牌的要求",
    gateway_payments: "向收款账户的支付（直到钱包重新签名）",
    destination: "收款方式",
    payee: "佣金地址",
    next_payee: "新的佣金地址",
    app: "身份验证器",
    passkey: "通行密钥",
    recovery_codes: "恢复码",
    former_factors: "在 2FA 更改后 48 小时内，通过重置密码撤回该更改的选项",
    channel: "通知渠道",
    tracking: "关注、分组和提醒",
    ownership: "所有权证明",
    scheme: "收益模式",
    mining_token: "挖矿令牌",
    api_token: "API 令牌",
    link: "只读链接",
  },
} satisfies Translation<typeof english.securing>;
