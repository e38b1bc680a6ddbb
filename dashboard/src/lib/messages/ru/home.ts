import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../home";
import { counted } from "./plural";

export const home = {
  title: (pool) => `Майнинг ${coin.display_name} на ${pool}`,
  intro:
    "Подключите майнер к пулу и получайте автоматические выплаты на свой кошелёк. Регистрация не нужна, а каждую награду можно проверить.",
  offer: {
    schemes: "Схемы наград",
    range: (lowest, highest) => `${lowest} – ${highest}`,
  },
  start: "Начать майнинг",
  rules: "Как это работает",
  hashrate: {
    title: "Хешрейт пула",
    ten_minutes: "10 минут",
    one_hour: "1 час",
    one_day: "24 часа",
    hint: "Оценка по сложности шар, принятых за этот период. Чем меньше шар, тем ниже точность.",
    error: (percent) => `±${percent}`,
  },
  round: {
    title: "Текущий раунд",
    effort: "Текущее усилие",
    since: "С последнего блока",
    expected: "Среднее время на блок",
    longer: "Шанс раунда дольше",
    mean: (blocks) => `Среднее усилие за ${counted(blocks, "блок", "блока", "блоков")}`,
    found: "Найдено блоков",
    none: "Блоков пока нет",
    bar: (percent) => `Усилие текущего раунда: ${percent} от среднего`,
    nextPayout: "След. выплата",
    payoutPaused: "приостановлена",
    payoutOpen: "выполняется",
    payoutSoon: "по достижении минимума",
  },
  stats: {
    networkHashrate: "Хешрейт сети",
    difficulty: "Сложность сети",
    every: (time) => `блок раз в ${time}`,
    height: "Высота блока",
    stable: (height) => `стабильная: ${height}`,
    reward: "Награда за блок",
    rewardNote: "без комиссий сети",
    miners: "Майнеры онлайн",
    workersNote: (workers) => counted(workers, "воркер", "воркера", "воркеров"),
    shares: "Принятые шары",
    refused: (percent) => `${percent} отклонено`,
    fee: "Комиссия пула",
    others: (count) => ` и ещё ${counted(count, "схема", "схемы", "схем")}`,
    minimum: "Мин. выплата",
    interval: (every) => `выплаты раз в ${every}`,
  },
  blocks: {
    title: "Последние блоки",
    all: "Все блоки",
  },
  connect: {
    title: "Подключение",
    get intro() {
      return `Подключите любой майнер ${coin.display_name} и укажите свой адрес как логин. Регистрация не нужна.`;
    },
    more: "Настройка",
    user: "Логин",
    example: "YOUR_ADDRESS.rig1",
    copyUser: "Копировать формат логина",
    copy: "Копировать адрес пула",
    node: (id) => `Узел ${id}`,
    none: "Пул не опубликовал данные для подключения. Обратитесь к оператору пула.",
  },
} satisfies Translation<typeof english.home>;
