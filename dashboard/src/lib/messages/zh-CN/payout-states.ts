import type { Translation } from "../../translation";
import type * as english from "../payout-states";

export const payoutStates = {
  states: {
    reserved: "签名中",
    signed: "发送中",
    confirmed: "已确认",
    released: "已取消",
    abandoned: "已放弃",
  },
  approval: "待审批",
} satisfies Translation<typeof english.payoutStates>;
