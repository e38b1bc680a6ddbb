// The calculator's inputs and the values derived from them.

import { useState } from "react";
import type { Network, Pool } from "@/api/types";
import { toNumber } from "@/lib/number";
import { typedNumber } from "@/lib/typed";

export const UNITS = [
  ["H/s", 1],
  ["kH/s", 1e3],
  ["MH/s", 1e6],
] as const;

/** Stands in for an empty pool, whatever the size of the network. */
const TEN_COMPUTERS_HASHRATE = 100_000;

type Fields = { rate: string; unit: string; watts: string; price: string };

export function useInputs(pool: Pool, network: Network) {
  const [fields, setFields] = useState<Fields>(() => ({
    ...exampleRate(
      pool.hashrate || Math.min((toNumber(network.hashrate) ?? 0) / 1000, TEN_COMPUTERS_HASHRATE),
    ),
    watts: "",
    price: "",
  }));
  const [rate, watts, price] = [positive(fields.rate), parsed(fields.watts), parsed(fields.price)];
  const factor = UNITS.find(([name]) => name === fields.unit)?.[1] ?? 1;
  return {
    fields,
    change: (change: Partial<Fields>) => setFields({ ...fields, ...change }),
    hashrate: rate === null ? null : rate * factor,
    /** Per day, in the currency of the price. */
    powerCost: watts !== null && price !== null ? (watts / 1000) * 24 * price : null,
  };
}

export type Inputs = ReturnType<typeof useInputs>;

/** Parses a number that may be zero; null if it is invalid or ambiguous. */
function parsed(text: string): number | null {
  const typed = typedNumber(text);
  return typeof typed === "string" ? Number(typed) : null;
}

export function positive(text: string): number | null {
  return parsed(text) || null;
}

/** A round number near a tenth of the pool's hashrate, as a realistic first example. */
export function exampleRate(poolHashrate: number): { rate: string; unit: string } {
  const tenth = Math.max(1, poolHashrate / 10);
  const power = 10 ** Math.floor(Math.log10(tenth));
  const round = Math.round(tenth / power) * power;
  const [unit, factor] = UNITS.findLast(([, size]) => round >= size) ?? UNITS[0];
  return { rate: String(round / factor), unit };
}
