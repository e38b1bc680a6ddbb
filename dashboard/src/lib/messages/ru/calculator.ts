import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../calculator";

export const calculator = {
  title: "Калькулятор",
  intro: "Оцените средний доход при текущей сложности сети.",
  hashrate: "Ваш хешрейт",
  unit: "Единица",
  power: "Мощность (Вт)",
  priceIn: (currency) => `Цена кВт·ч (${currency})`,
  optional: "необязательно",
  scheme: "Схема наград",
  badNumber: "Введите число больше нуля.",
  badCost: "Введите число или оставьте поле пустым.",
  noHashrate: "Здесь появится расчёт.",
  profit: (amount) => `Прибыль ${amount}`,
  powerCost: (cost) => `Прибыль указана за вычетом расходов на электричество: ${cost} в день.`,
  periods: { day: "День", week: "Неделя", month: "30 дней" },
  daily: "Доход в день",
  solo: "Соло-майнинг приносит всю награду за блок или ничего, поэтому за короткий период дохода часто нет.",
  assumes: (difficulty) =>
    `Расчёт для сложности сети ${difficulty}, за вычетом комиссии каждой схемы.`,
  coinPrice: (price) => `Суммы в валюте рассчитаны по текущему курсу: ${price} за ${coin.symbol}.`,
  exceedsNetwork:
    "Этот хешрейт выше, чем у всей сети, поэтому сложность вырастет. Расчёт ограничен наградой за все блоки сети.",
  noReward: "Награда за блок сейчас неизвестна.",
} satisfies Translation<typeof english.calculator>;
