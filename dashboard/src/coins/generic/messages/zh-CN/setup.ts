import type { Translation } from "@/lib/translation";
import type * as english from "../setup";

export const setup = {
  anyMiner: "任意 Stratum 挖矿软件",
  sign: "请使用此地址的钱包，对上述消息原样签名。",
  signatureHint: "粘贴钱包生成的签名。",
} satisfies Translation<typeof english.setup>;
