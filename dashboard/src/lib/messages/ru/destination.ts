import type { Translation } from "../../translation";
import type * as english from "../destination";

export const destination = {
  title: "Реквизиты для выплат",
  text: "Пул выкупает ваш баланс и платит на этот аккаунт, а не на кошелёк. Если аккаунт не ваш, удалите реквизиты.",
  unreadable: "(этот узел не может расшифровать аккаунт)",
  unsigned: "Нужна подпись вашего кошелька",
  unsignedText:
    "Пока нет подписи, выплаты идут на ваш кошелёк. Если эти реквизиты указали не вы, не подписывайте и защитите свой аккаунт.",
  pending: (time) => `Начнут действовать ${time}`,
  active: "Действуют",
  review: "Проверить и подписать",
  signTitle: "Подтверждение реквизитов",
  signText:
    "Подпись направит выплаты этого адреса на аккаунт PayPal или Stripe, указанный в сообщении. Подписывайте, только если этот аккаунт ваш.",
  submit: "Подтвердить реквизиты",
  remove: "Удалить реквизиты",
} satisfies Translation<typeof english.destination>;
