import type { Translation } from "@/lib/translation";
import type * as english from "../setup";

export const setup = {
  anyMiner: "Любой майнер Stratum",
  sign: "Подпишите сообщение без изменений кошельком этого адреса.",
  signatureHint: "Вставьте подпись из кошелька.",
} satisfies Translation<typeof english.setup>;
