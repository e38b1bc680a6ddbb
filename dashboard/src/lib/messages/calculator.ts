import { coin } from "@/coins/current";

export const calculator = {
  title: "Calculator",
  intro: "Estimate your average earnings at the current network difficulty.",
  hashrate: "Your hashrate",
  unit: "Unit",
  power: "Power draw (W)",
  priceIn: (currency: string) => `Price per kWh (${currency})`,
  optional: "optional",
  scheme: "Reward scheme",
  badNumber: "Enter a number greater than zero.",
  badCost: "Enter a number, or leave this empty.",
  noHashrate: "Your estimate appears here.",
  profit: (amount: string) => `Profit ${amount}`,
  powerCost: (cost: string) => `Profit is what remains after a power cost of ${cost} a day.`,
  periods: { day: "Day", week: "Week", month: "30 days" },
  daily: "Daily earnings",
  solo: "Solo mining pays a full block reward or nothing, so you often earn nothing over short periods.",
  assumes: (difficulty: string) =>
    `Based on a network difficulty of ${difficulty}, after each scheme’s fee.`,
  coinPrice: (price: string) => `Fiat values use the current price of ${price} per ${coin.symbol}.`,
  exceedsNetwork:
    "This hashrate exceeds the whole network’s, so the difficulty would rise. The estimate is limited to all of the network’s blocks.",
  noReward: "The network’s block reward is currently unavailable.",
} as const;
