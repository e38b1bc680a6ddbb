import type { Translation } from "../../translation";
import type * as english from "../payment-proof";

export const paymentProof = {
  title: "Доказательство платежа",
  text: "В блокчейне не видно, кто получил выплату. Ключ транзакции доказывает, например бирже, какая сумма поступила на этот адрес.",
  payout: "Подтверждённая выплата",
  choose: "Выберите выплату",
  none: "У этого адреса пока нет подтверждённых выплат.",
  noKey: "У пула нет ключа этой транзакции.",
  hash: "ID транзакции",
  copyHash: "Копировать ID транзакции",
  key: "Ключ транзакции",
  copyKey: "Копировать ключ транзакции",
  command: "Команда для кошелька",
  copyCommand: "Копировать команду",
  warning:
    "Ключ не позволяет тратить монеты, но раскрывает платёж. Передавайте его только при необходимости.",
} satisfies Translation<typeof english.paymentProof>;
