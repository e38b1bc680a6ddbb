import type { Translation } from "@/lib/translation";
import type * as english from "../common";

export const words = {
  problems: {
    shape: "此地址过长或包含无效字符。",
  },
  paidTwice:
    "不会。已签名的交易先保存到多数节点再发出。故障切换后，新的主节点会继续处理同一笔交易。",
  paidTwiceOnOneNode: "不会。已签名的交易先保存再发出，在区块链上只会执行一次。",
} satisfies Translation<typeof english.words>;
