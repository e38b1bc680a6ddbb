import type { Translation } from "../../translation";
import type * as english from "../funds";

export const funds = {
  unpaid: "未支付",
  confirming: "确认中",
  ready: "可支付",
  sending: "发送中",
  paid: "累计已支付",
} satisfies Translation<typeof english.funds>;
