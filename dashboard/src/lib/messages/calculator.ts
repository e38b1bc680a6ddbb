import { coin } from "@/coins/current";

export const calculator = {
  title: "Calculator",
  intro:
    "Estimate your earnings at the current network difficulty, and see how much they can vary with luck.",
  hashrate: "Your hashrate",
  unit: "Unit",
  power: "Power draw (W)",
  price: "Price per kWh",
  priceIn: (currency: string) => `Price per kWh (${currency})`,
  optional: "optional",
  scheme: "Reward scheme",
  get reward() {
    return `Block reward (${coin.symbol})`;
  },
  rewardHint: "The next block’s reward plus average fees. You can enter another value.",
  badNumber: "Enter a number greater than zero.",
  columns: {
    period: "Period",
    mean: "Average",
    spread: "90% range:",
    blocks: "Pool blocks",
    power: "Power cost",
    revenue: "Revenue",
    profit: "Profit",
  },
  periods: { day: "Day", week: "Week", month: "30 days" },
  blocksSolo: "Your blocks",
  spreadNote: {
    shared:
      "Blocks are found at random. Earnings vary more in smaller pools and over shorter periods, but the average is the same.",
    solo: "Solo mining pays a full block reward or nothing, so you often earn nothing over short periods.",
    fixed: "You are paid per share, so your earnings do not depend on luck.",
  },
  assumes: (difficulty: string, fee: string) =>
    `Based on a network difficulty of ${difficulty} and a fee of ${fee}.`,
  coinPrice: (price: string) => `Fiat values use the current price of ${price} per ${coin.symbol}.`,
  noReward: "The block reward is currently unavailable. Enter it manually.",
  chart: "Earnings range",
} as const;
