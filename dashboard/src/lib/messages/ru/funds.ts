import type { Translation } from "../../translation";
import type * as english from "../funds";

export const funds = {
  balance: "Баланс",
  immature: "Созревает",
  paid: "Выплачено",
  inFlight: (amount) => `${amount} в пути`,
} satisfies Translation<typeof english.funds>;
