import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../charts";

export const charts = {
  range: "Период",
  ranges: { day: "24 ч", week: "7 д", month: "30 д", quarter: "90 д" },
  asTable: "Таблица",
  asChart: "График",
  time: "Время",
  payout: "Выплаты",
  latestPayouts: (count) => `Последние выплаты: ${count}`,
  hashrate: "Хешрейт",
  shares: "Шары",
  refused: "Отклонено",
  none: "За этот период шар нет.",
  failed: "Не удалось показать график.",
  summary: (low, high, mean, span) => `От ${low} до ${high} за ${span}, в среднем ${mean}.`,
  average: (mean, span) => `В среднем ${mean} за ${span}.`,
  blocksFound: (count) => `Блоки пула: ${count}`,
  payoutOf: (amount) => `Выплата ${amount} ${coin.symbol}`,
} satisfies Translation<typeof english.charts>;
