import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../calculator";

export const calculator = {
  title: "Калькулятор",
  intro: "Оцените доход при текущей сложности сети и его разброс в зависимости от удачи.",
  hashrate: "Ваш хешрейт",
  unit: "Единица",
  power: "Мощность (Вт)",
  price: "Цена кВт·ч",
  priceIn: (currency) => `Цена кВт·ч (${currency})`,
  optional: "необязательно",
  scheme: "Схема наград",
  get reward() {
    return `Награда за блок (${coin.symbol})`;
  },
  rewardHint: "Награда за следующий блок плюс средние комиссии. Можно ввести другое значение.",
  badNumber: "Введите число больше нуля.",
  columns: {
    period: "Период",
    mean: "В среднем",
    spread: "Диапазон 90%:",
    blocks: "Блоки пула",
    power: "Электричество",
    revenue: "Доход",
    profit: "Прибыль",
  },
  periods: { day: "День", week: "Неделя", month: "30 дней" },
  blocksSolo: "Ваши блоки",
  spreadNote: {
    shared:
      "Блоки находятся случайно. На малых пулах и за короткие периоды разброс дохода больше, но среднее то же.",
    solo: "Соло-майнинг приносит всю награду за блок или ничего, поэтому за короткий период дохода часто нет.",
    fixed: "Оплачивается каждая шара, поэтому доход не зависит от удачи.",
  },
  assumes: (difficulty, fee) => `Расчёт для сложности сети ${difficulty} и комиссии ${fee}.`,
  coinPrice: (price) => `Суммы в валюте рассчитаны по текущему курсу: ${price} за ${coin.symbol}.`,
  noReward: "Награда за блок сейчас неизвестна. Введите её вручную.",
  chart: "Диапазон дохода",
} satisfies Translation<typeof english.calculator>;
