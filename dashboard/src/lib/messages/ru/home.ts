import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../home";
import { counted } from "./plural";

export const home = {
  title: (pool) => `Майнинг ${coin.display_name} на ${pool}`,
  terms: {
    fee: (fee) => `Комиссия ${fee}`,
    fees: (lowest, highest) => `Комиссия от ${lowest} до ${highest}`,
    minimum: (amount) => `Выплаты от ${amount} ${coin.symbol}`,
    anonymous: "Без регистрации",
    fiat: (providers) => `По желанию — через ${providers}`,
  },
  start: "Начать майнинг",
  connect: {
    title: "Сервер",
    more: "Все регионы",
    user: "Логин: YOUR_ADDRESS.rig1",
    copy: "Копировать сервер",
    none: "Пул не опубликовал данные для подключения. Обратитесь к оператору пула.",
  },
  stats: {
    hashrate: "Хешрейт пула",
    share: (percent) => `${percent} сети`,
    miners: "Майнеры онлайн",
    workersNote: (workers) => counted(workers, "воркер", "воркера", "воркеров"),
    lastBlock: "Последний блок",
    found: (count) => `всего найдено: ${count}`,
    paid: "Выплачено",
    earnings: "Доход в день",
    perRate: (unit) => `на 1 ${unit}`,
  },
  network: {
    hashrate: "Хешрейт сети",
    difficulty: "Сложность сети",
    height: "Высота блока",
    price: (symbol) => `Курс ${symbol}`,
  },
  blocks: "Последние блоки",
  round: {
    next: "Следующий",
    effort: (percent) => `усилие ${percent}`,
    expected: (time) => `примерно ${time}`,
  },
  chart: "История хешрейта",
} satisfies Translation<typeof english.home>;
