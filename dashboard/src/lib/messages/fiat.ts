import { coin } from "@/coins/current";

export const fiat = {
  approximately: (value: string) => `≈ ${value}`,
  rate: (price: string) => `1 ${coin.symbol} = ${price}`,
} as const;
