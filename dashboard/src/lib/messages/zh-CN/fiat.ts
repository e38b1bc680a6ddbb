import { coin } from "@/coins/current";
import type { Translation } from "../../translation";
import type * as english from "../fiat";

export const fiat = {
  approximately: (value) => `≈ ${value}`,
  rate: (price) => `1 ${coin.symbol} = ${price}`,
} satisfies Translation<typeof english.fiat>;
