import type { Translation } from "@/lib/translation";
import type * as english from "../common";

export const words = {
  problems: {
    shape: "Адрес слишком длинный или содержит недопустимые символы.",
  },
  paidTwice:
    "Нет. Подписанная транзакция перед отправкой сохраняется на большинстве узлов. После отказа новый лидер продолжает с той же транзакцией.",
  paidTwiceOnOneNode:
    "Нет. Подписанная транзакция сохраняется перед отправкой, а блокчейн исполняет её лишь однажды.",
} satisfies Translation<typeof english.words>;
