import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../hiveos";

export const hiveos = {
  system: "Система",
  commandLine: "Команда",
  name: "HiveOS",
  title: "Полётный лист",
  get intro() {
    return `Добавьте в HiveOS кошелёк ${coin.symbol} со своим адресом и создайте полётный лист с этими значениями.`;
  },
  config: "Затем откройте Setup Miner Config и введите эти значения.",
  templates:
    "HiveOS заменяет %WAL% адресом кошелька, а %WORKER_NAME% — именем рига. В именах ригов не должно быть пробелов.",
  installation: (miner) => `Вставьте ссылку на пакет для HiveOS из последнего релиза ${miner}.`,
  copy: (field) => `Копировать ${field}`,
} satisfies Translation<typeof english.hiveos>;
