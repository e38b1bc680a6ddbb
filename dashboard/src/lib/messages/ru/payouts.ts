import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../payouts";
import { counted } from "./plural";

export const payouts = {
  title: "Выплаты",
  schedule: {
    title: "Расписание",
    threshold: "Минимальная выплата",
    interval: "Интервал выплат",
    next: "Ближайшая выплата",
    now: "сейчас",
    open: "Выполняется",
    none: "нет",
    feePayer: {
      miners: "сбор сети: майнеры",
      pool: "сбор сети: пул",
    },
    queue: "В очереди",
    queueNote: (miners) => counted(miners, "адрес", "адреса", "адресов"),
    daily: "Лимит в день",
    unlimited: "без лимита",
    paused: (reason) => `Выплаты приостановлены: ${reason}`,
  },
  books: {
    title: "Средства пула",
    intro: "Все средства, когда-либо полученные пулом, учтены ровно в одной из этих категорий.",
    balances: "Балансы майнеров",
    in_flight: "Выплаты в процессе",
    selling: "Продажи в процессе",
    bought: "Выкуплено у майнеров",
    undistributed: "Ожидает распределения",
    paid: "Выплачено майнерам",
    networkFees: "Комиссии сети",
    fees: "Комиссии пула",
    reserve: "Резерв PPS и FPPS",
    incentives: "Отложено на поощрения",
    bonus: "Бонусный фонд",
    other: "Округление, пожертвования и бюджет комиссий",
    immature: "Ожидается от незрелых блоков",
    owed: "Причитается майнерам",
    covered: "По реестру все обязательства покрыты",
    sum: "Итого",
  },
  reserve: {
    title: "Резерв",
    intro:
      "Шары PPS и FPPS сразу оплачиваются из резерва, который пополняют блоки, найденные по этим схемам.",
  },
  columns: {
    id: "Выплата",
    time: "Создана",
    state: "Статус",
    transaction: "Транзакция",
    payees: "Получатели",
    amount: "Сумма",
    fee: "Комиссия сети",
    confirmations: "Подтверждения",
  },
  number: (id) => `№${id}`,
  empty: {
    title: "Выплат пока нет",
    text: (minimum) =>
      `Балансы от ${minimum} ${coin.symbol} выплачиваются автоматически. Выплаты начнутся после зачисления первого блока.`,
  },
} satisfies Translation<typeof english.payouts>;
