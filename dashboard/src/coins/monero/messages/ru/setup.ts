import type { Translation } from "@/lib/translation";
import type * as english from "../setup";

export const setup = {
  gui: "В кошельке Monero GUI откройте Advanced > Sign/verify, вставьте сообщение и подпишите его. GUI подписывает только для основного адреса кошелька.",
  hardware:
    "Аппаратный кошелёк, например Trezor или Ledger, не может подписывать сообщения. Выплаты приходят и без подписи; попросите оператора пула внести изменение за вас.",
  file: "Или используйте monero-wallet-cli, который подписывает файлы. Эта команда сохраняет сообщение без перевода строки в конце. В Windows используйте WSL или Git Bash.",
  cli: "Откройте кошелёк в том же каталоге и выполните эту команду. Для субадреса добавьте индексы счёта и адреса: sign 0,1 message.txt.",
  signatureHint: "Вставьте подпись, которая начинается с SigV2.",
  badSignature: "Подпись состоит из 93 символов и начинается с SigV2.",
} satisfies Translation<typeof english.setup>;
