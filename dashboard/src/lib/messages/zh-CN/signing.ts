import type { Translation } from "../../translation";
import type * as english from "../signing";

export const signing = {
  text_step: "1. 核对消息",
  text_check: "消息中注明了矿池和您授权的操作。如果其中写的是其他网站，请勿签名。",
  copyText: "复制消息",
  holds: (minutes) => `消息只能使用一次，${minutes}内有效。`,
  overdue: "此消息已过期，请获取新消息。",
  ask: "获取待签名消息",
  askAgain: "获取新消息",
  sign_step: "2. 对消息签名",
  onCommandLine: "在命令行中签名",
  copyCommand: "复制命令",
  signature: "签名",
  noSignature: "请先粘贴签名。",
  checking: "验证中…",
} satisfies Translation<typeof english.signing>;
