import type { Translation } from "../../translation";
import type * as english from "../workers";

export const workerList = {
  columns: {
    name: "Воркер",
    state: "Статус",
    rate: "Хешрейт",
    day: "24 часа",
    rejected: "Отклонено",
    last: "Посл. шара",
  },
  more: "Показать ещё",
  loading: "Загрузка всех воркеров для сортировки…",
  partial: (count) => `Отсортированы не все воркеры, а только первые ${count}.`,
  loadRest: "Загрузить ещё",
} satisfies Translation<typeof english.workerList>;

export const workerStates = {
  names: { ok: "Онлайн", low: "Низкий хешрейт", offline: "Офлайн", banned: "Бан" },
  details: {
    ok: "Воркер отправляет шары как обычно.",
    low: "Хешрейт намного ниже среднего для этого воркера за 24 часа.",
    offline: "Шар давно не было. Проверьте, что риг работает и имеет связь с пулом.",
    banned: "Пул временно отклоняет шары этого воркера.",
  },
  quiet: (duration) => `Нет шар ${duration}`,
  warmingUp: "сбор данных",
} satisfies Translation<typeof english.workerStates>;
