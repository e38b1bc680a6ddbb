import type { Translation } from "@/lib/translation";
import type * as english from "../setup";

export const setup = {
  gui: "在 Monero GUI 钱包中打开 Advanced > Sign/verify，粘贴消息并签名。GUI 只能为钱包的主地址签名。",
  hardware:
    "Trezor、Ledger 等硬件钱包无法为消息签名。不签名也能收到付款；请联系矿池运营方代为更改。",
  file: "也可以使用对文件签名的 monero-wallet-cli。此命令会保存消息，末尾不带换行。在 Windows 上请使用 WSL 或 Git Bash。",
  cli: "在同一目录中打开钱包并运行此命令。如为子地址，请加上账户索引和地址索引：sign 0,1 message.txt。",
  signatureHint: "粘贴以 SigV2 开头的签名。",
  badSignature: "签名为 93 个字符，以 SigV2 开头。",
} satisfies Translation<typeof english.setup>;
