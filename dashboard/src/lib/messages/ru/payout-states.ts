import type { Translation } from "../../translation";
import type * as english from "../payout-states";

export const payoutStates = {
  states: {
    reserved: "Подпись",
    signed: "Отправка",
    confirmed: "Подтверждена",
    released: "Отменена",
    abandoned: "Прекращена",
  },
  approval: "Ждёт одобрения",
} satisfies Translation<typeof english.payoutStates>;
