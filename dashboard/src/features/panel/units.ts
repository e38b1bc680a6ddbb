// Exact conversion between display units and integers of a smaller unit: coins to atomic units,
// percent to basis points.

import { withoutSymbol } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { typed as messages } from "@/lib/messages/panel";
import { trimmed, typedNumber, typedWhole } from "@/lib/typed";

/** Parses the input times 10^`digits`; throws if it is invalid. */
export function scaled(typed: string, digits: number): bigint {
  return scaledBare(typed.replace(/%\s*$/, ""), digits);
}

function scaledBare(bare: string, digits: number): bigint {
  const number = (digits === 0 ? typedWhole(bare) : null) ?? typedNumber(bare);
  if (number === null) throw new Error(messages.noNumber(digits));
  const fits = (text: string) => !/[1-9]/.test(text.split(".")[1]?.slice(digits) ?? "");
  if (typeof number !== "string") throw new Error(messages.ambiguous(number.filter(fits)));
  if (!fits(number)) throw new Error(messages.tooPrecise(digits));
  const [whole = "0", fraction = ""] = number.split(".");
  return BigInt(whole + fraction.slice(0, digits).padEnd(digits, "0"));
}

/** An amount of a currency, which may have that currency's code or sign before or after it. */
export function fiatOf(typed: string, currency: string, digits: number): bigint {
  const text = trimmed(typed).toUpperCase();
  const mark = [currency, signOf(currency)].find((it) => text.startsWith(it) || text.endsWith(it));
  return scaledBare(text.replace(mark ?? "", ""), digits);
}

function signOf(currency: string): string {
  if (!/^[A-Z]{3}$/.test(currency)) return currency;
  const options = { style: "currency", currency, currencyDisplay: "narrowSymbol" } as const;
  const parts = new Intl.NumberFormat("en", options).formatToParts(0);
  return parts.find(({ type }) => type === "currency")?.value.toUpperCase() ?? currency;
}

/** A scaled number with all of its decimals. */
export function fixed(value: bigint, digits: number): string {
  const text = String(value).padStart(digits + 1, "0");
  return digits === 0 ? text : `${text.slice(0, -digits)}.${text.slice(-digits)}`;
}

/** The inverse of `scaled`. Avoids three decimals, which could be read as a digit group. */
export function unscaled(value: bigint, digits: number): string {
  const one = 10n ** BigInt(digits);
  const fraction = (value % one).toString().padStart(digits, "0").replace(/0+$/, "");
  if (fraction === "") return String(value / one);
  return `${value / one}.${fraction}${fraction.length === 3 ? "0" : ""}`;
}

/** Converts to a JSON number, which must be exact. */
export function exact(value: bigint): number {
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw new Error(messages.tooLarge);
  return Number(value);
}

export const atomicOf = (typed: string) => String(scaledBare(withoutSymbol(typed), coin.decimals));

/** Parses a number of hours or days into milliseconds. */
export const durationOf = (typed: string, unit_ms: number) =>
  exact(scaled(typed, 2) * BigInt(unit_ms / 100));

/** Parses a hashrate into hashes per second; the default unit is kH/s. */
export function hashrateOf(typed: string): string {
  const unit = /([kmgt](h(\/s)?)?|h(\/s)?)\s*$/i;
  const first = unit.exec(typed)?.[0].charAt(0) ?? "k";
  return String(scaled(typed.replace(unit, ""), 3 * "hkmgt".indexOf(first.toLowerCase())));
}
