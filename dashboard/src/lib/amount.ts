// Amounts are decimal strings of atomic units, 10^decimals to a coin. They stay integers until they
// are displayed, so nothing is rounded.

import { type Coin, coin } from "./coin";
import { LOCALE } from "./locale";
import { typedNumber } from "./typed";

const SIGNIFICANT_DIGITS = 4;

export function atomicPerCoin(decimals = coin.decimals): bigint {
  return 10n ** BigInt(decimals);
}

/** Strips a trailing coin symbol from the input. */
export function withoutSymbol(typed: string): string {
  const text = typed.trimEnd();
  const start = text.length - coin.symbol.length;
  return text.slice(start).toUpperCase() === coin.symbol.toUpperCase()
    ? text.slice(0, start)
    : text;
}

/** Parses the API's atomic units; null if the value is not a number. */
export function parseAtomic(text: string | number | null | undefined): bigint | null {
  if (text === null || text === undefined) return null;
  const plain = String(text);
  return /^-?\d{1,39}$/.test(plain) ? BigInt(plain) : null;
}

/**
 * An exact amount in coins, for settings and for lists of money. `isPadded` keeps trailing zeros,
 * so that columns align. `of` is for an amount of another coin than the page's.
 */
export function formatAmount(
  atomic: string | bigint | null | undefined,
  options: { isPadded?: boolean; locale?: string; of?: Coin } = {},
): string {
  const value = typeof atomic === "bigint" ? atomic : parseAtomic(atomic);
  if (value === null) return "–";
  const { decimals } = options.of ?? coin;
  const one = atomicPerCoin(decimals);
  const { locale = LOCALE } = options;
  const sign = value < 0n ? "−" : "";
  const size = value < 0n ? -value : value;
  const whole = new Intl.NumberFormat(locale).format(size / one);
  const fraction = (size % one).toString().padStart(decimals, "0");
  const shown = options.isPadded ? fraction : fraction.replace(/0+$/, "").padEnd(2, "0");
  return sign + whole + decimalSeparator(locale) + shown;
}

/**
 * An amount for figures and estimates: four significant digits and at least two decimals. It is cut,
 * because rounding up would promise more than is paid.
 */
export function formatShortAmount(
  atomic: string | bigint | null | undefined,
  options: { locale?: string; of?: Coin } = {},
): string {
  const value = typeof atomic === "bigint" ? atomic : parseAtomic(atomic);
  if (value === null) return "–";
  const length = (value < 0n ? -value : value).toString().length;
  const dropped = Math.min(length - SIGNIFICANT_DIGITS, (options.of ?? coin).decimals - 2);
  return formatAmount(value - (value % 10n ** BigInt(Math.max(dropped, 0))), options);
}

/**
 * Parses an amount in coins into atomic units; null if it is invalid. An ambiguous input returns
 * both readings, each in an unambiguous form.
 */
export function parseAmount(typed: string): bigint | readonly [string, string] | null {
  const number = typedNumber(withoutSymbol(typed));
  if (typeof number !== "string") return number;
  const match = /^(\d{1,12})(?:\.(\d+))?$/.exec(number);
  if (match === null) return null;
  const [, whole = "0", fraction = ""] = match;
  return fraction.length > coin.decimals
    ? null
    : BigInt(whole + fraction.padEnd(coin.decimals, "0"));
}

/**
 * Formats an amount unambiguously: no grouping, a decimal point, all digits, and never exactly
 * three decimals, which could be read as a group.
 */
export function plainAmount(atomic: bigint): string {
  const whole = atomic / atomicPerCoin();
  const fraction = (atomic % atomicPerCoin())
    .toString()
    .padStart(coin.decimals, "0")
    .replace(/0+$/, "");
  if (fraction === "") return whole.toString();
  return `${whole}.${fraction.length === 3 ? `${fraction}0` : fraction}`;
}

/** Coins as a number, for charts and estimates only. */
export function toCoins(atomic: string | bigint | null | undefined): number {
  const value = typeof atomic === "bigint" ? atomic : parseAtomic(atomic);
  return value === null ? 0 : Number(value) / Number(atomicPerCoin());
}

function decimalSeparator(locale: string): string {
  const parts = new Intl.NumberFormat(locale).formatToParts(1.5);
  return parts.find((part) => part.type === "decimal")?.value ?? ".";
}

/** Adds amounts; null if the pool withholds any of them. */
export function sumAtomic(amounts: (string | null)[]): bigint | null {
  let sum = 0n;
  for (const atomic of amounts) {
    if (atomic === null) return null;
    sum += BigInt(atomic);
  }
  return sum;
}
