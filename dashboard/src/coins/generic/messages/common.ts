import type { CoinWords } from "../../types";

export const words = {
  problems: {
    shape: "This address is too long or contains invalid characters.",
  },
  paidTwice:
    "No. The signed transaction is stored on a majority of the nodes before it is sent. After a failover, the new leader continues with the same transaction.",
  paidTwiceOnOneNode:
    "No. The signed transaction is stored before it is sent, and the blockchain executes it only once.",
} as const satisfies CoinWords;
