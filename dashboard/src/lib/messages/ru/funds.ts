import type { Translation } from "../../translation";
import type * as english from "../funds";

export const funds = {
  unpaid: "К выплате",
  confirming: "Созревает",
  ready: "Готово",
  sending: "В пути",
  paid: "Выплачено",
} satisfies Translation<typeof english.funds>;
