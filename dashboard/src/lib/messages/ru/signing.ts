import type { Translation } from "../../translation";
import type * as english from "../signing";

export const signing = {
  text_step: "1. Проверьте сообщение",
  text_check:
    "В сообщении указаны пул и действие, которое вы разрешаете. Не подписывайте его, если в нём назван другой сайт.",
  copyText: "Копировать сообщение",
  holds: (minutes) => `Сообщение одноразовое, срок действия — ${minutes}.`,
  overdue: "Срок действия сообщения истёк. Получите новое.",
  ask: "Получить сообщение",
  askAgain: "Получить новое",
  sign_step: "2. Подпишите сообщение",
  onCommandLine: "Подписать в командной строке",
  copyCommand: "Копировать команду",
  signature: "Подпись",
  noSignature: "Сначала вставьте подпись.",
  checking: "Проверка…",
} satisfies Translation<typeof english.signing>;
