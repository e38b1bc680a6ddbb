// Apart from the payouts page's messages, which accounts do not need.

import { byCode } from "../translation";

export const payoutStates = {
  states: /* @__PURE__ */ byCode({
    reserved: "Signing",
    signed: "Sending",
    confirmed: "Confirmed",
    released: "Cancelled",
    abandoned: "Abandoned",
  }),
  approval: "Awaiting approval",
} as const;
