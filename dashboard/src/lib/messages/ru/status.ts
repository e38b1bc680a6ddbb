import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../status";

export const status = {
  title: "Статус",
  intro: "Работает ли пул сейчас и что происходило в последнее время.",
  health: {
    healthy: "Все системы работают",
    degraded: "Частичный сбой",
  },
  mining: "Майнинг продолжается, шары засчитываются.",
  about: {
    healthy: "Все узлы в сети, обслуживают майнеров и синхронизированы.",
    degraded: "Часть пула работает со сбоями.",
    maintenance: "Майнеры пока работают на других узлах.",
  },
  delayedThrough: (providers) => `Выплаты через ${providers} задерживаются`,
  delayed: {
    title: "Выплаты задерживаются",
    text: "Балансы будут выплачены после возобновления выплат.",
  },
  nodes: "Регионы",
  columns: {
    node: "Регион",
    state: "Статус",
    since: "Аптайм",
    rate: "Хешрейт",
    ping: "Пинг",
  },
  serving: "Работает",
  notServing: "Не работает",
  maintenance: "Техобслуживание",
  away: "Офлайн",
  unknown: "Неизвестно",
  thisNode: "текущий узел",
  milliseconds: (ms) => `${ms} мс`,
  pingHint: "Время ответа узла вашему браузеру.",
  outages: {
    title: "Сбои за последние 24 часа",
    row: (duration) => `Шары не принимались ${duration}`,
  },
  incidents: {
    title: "История событий",
    note: "Приостановки и отмены выплат, изменения настроек. События берутся из реестра, поэтому история одинакова на всех узлах.",
    none: {
      title: "Событий пока нет",
      text: "Выплаты не приостанавливались и не отменялись, настройки пула не менялись.",
    },
    what: {
      payouts_paused: "Выплаты приостановлены",
      payouts_resumed: "Выплаты возобновлены",
      payouts_reconciled: "Реестр сверен с блокчейном",
      payout_rejected: "Выплата отменена до подписи; балансы восстановлены",
      payout_abandoned: "Подписанная выплата прекращена",
      settings_changed: "Настройки пула изменены",
    },
    payout: (id) => `Выплата ${id}`,
    settings: {
      schemes: "Схемы наград",
      default_scheme: "Схема наград по умолчанию",
      pplns_fee_bps: "Комиссия PPLNS",
      solo_fee_bps: "Комиссия Solo",
      pps_fee_bps: "Комиссия PPS",
      fpps_fee_bps: "Комиссия FPPS",
      pplns_window_milli: "Окно PPLNS (в блоках)",
      get payout_threshold_atomic() {
        return `Минимальная выплата (${coin.symbol})`;
      },
      payout_interval_ms: "Интервал выплат",
      network_fee_payer: "Плательщик комиссии сети",
      incentives: "Скидки, рефералы или бонус",
    },
    values: { miners: "Майнеры", pool: "Пул", solo: "Solo" },
    changed: (name, before, after) => `${name}: ${before} → ${after}`,
  },
} satisfies Translation<typeof english.status>;

export const trouble = {
  outage: {
    title: "Пул недоступен: шары не засчитываются",
    text: "Сейчас ни один узел не принимает шары. Пул отключает майнеров, чтобы они перешли на резервный пул, пока работа не возобновится. На балансы это не влияет.",
  },
  cutOff: {
    title: "У этого сервера нет связи с пулом",
    text: "Он не принимает шары, а его данные могут быть устаревшими. Другие серверы пула могут работать: подключите майнер к одному из них. На балансы это не влияет.",
  },
  exhausted: {
    title: "Оплата за шары приостановлена: действует PPLNS",
    text: "Резерв пула исчерпан. Пока он не пополнен, шары PPS и FPPS оплачиваются по PPLNS, когда пул находит блок. На балансы это не влияет.",
  },
  stopped: {
    title: "Оплата за шары остановлена: шары не принимаются",
    text: "Резерв пула исчерпан. Пока он не пополнен, пул отключает майнеров PPS и FPPS, чтобы они перешли на резервный пул. На балансы это не влияет.",
  },
} satisfies Translation<typeof english.trouble>;
