import type { Translation } from "../../translation";
import type * as english from "../funds";

export const funds = {
  balance: "余额",
  immature: "待成熟",
  paid: "已支付",
  inFlight: (amount) => `${amount} 支付中`,
} satisfies Translation<typeof english.funds>;
