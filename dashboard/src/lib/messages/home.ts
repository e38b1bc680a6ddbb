import { coin } from "@/coins/current";

export const home = {
  title: (pool: string) => `Mine ${coin.display_name} with ${pool}`,
  terms: {
    fee: (fee: string) => `${fee} fee`,
    fees: (lowest: string, highest: string) => `${lowest} to ${highest} fee`,
    minimum: (amount: string) => `Payouts from ${amount} ${coin.symbol}`,
    anonymous: "No registration",
    fiat: (providers: string) => `Optional payouts by ${providers}`,
  },
  start: "Start mining",
  connect: {
    title: "Server",
    more: "All regions",
    user: "Username: YOUR_ADDRESS.rig1",
    copy: "Copy server",
    none: "The pool has not published its connection details. Contact the pool operator.",
  },
  stats: {
    hashrate: "Pool hashrate",
    share: (percent: string) => `${percent} of the network`,
    miners: "Miners online",
    workersNote: (workers: number) => `${workers} ${workers === 1 ? "worker" : "workers"}`,
    lastBlock: "Last block",
    found: (count: string) => `${count} found in total`,
    paid: "Total paid",
    earnings: "Daily earnings",
    perRate: (unit: string) => `per ${unit}`,
  },
  network: {
    hashrate: "Network hashrate",
    difficulty: "Network difficulty",
    height: "Block height",
    price: (symbol: string) => `${symbol} price`,
  },
  blocks: "Recent blocks",
  round: {
    next: "Next block",
    effort: (percent: string) => `${percent} effort`,
    expected: (time: string) => `about ${time}`,
  },
  chart: "Hashrate history",
} as const;
