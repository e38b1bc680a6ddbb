import type { Translation } from "@/lib/translation";
import type * as english from "../common";

export const words = {
  problems: {
    shape: "В адресе Monero 95 символов (в интегрированном 106), без 0, O, I и l.",
  },
  paidTwice:
    "Нет. Подписанная транзакция перед отправкой сохраняется на большинстве узлов, а её входы можно потратить лишь однажды. После отказа новый лидер продолжает с той же транзакцией.",
  paidTwiceOnOneNode:
    "Нет. Подписанная транзакция сохраняется перед отправкой, а её входы можно потратить лишь однажды.",
  payees: "На интегрированный адрес выплата идёт отдельной транзакцией.",
} satisfies Translation<typeof english.words>;
