// Amounts travel as decimal text of atomic units, of which one coin has 10^decimals. They stay
// whole numbers up to the moment they are shown, so nothing is ever rounded on the way.

import { type Coin, coin } from "./coin";
import { LOCALE } from "./locale";
import { typedNumber } from "./typed";

const SIGNIFICANT_DIGITS = 4;

export function atomicPerCoin(decimals = coin.decimals): bigint {
  return 10n ** BigInt(decimals);
}

/** What was typed, without the coin's symbol at its end. */
export function withoutSymbol(typed: string): string {
  const text = typed.trimEnd();
  const start = text.length - coin.symbol.length;
  return text.slice(start).toUpperCase() === coin.symbol.toUpperCase()
    ? text.slice(0, start)
    : text;
}

/** Atomic units from the API's decimal text; what is no number counts as nothing known. */
export function parseAtomic(text: string | number | null | undefined): bigint | null {
  if (text === null || text === undefined) return null;
  const plain = String(text);
  return /^-?\d{1,39}$/.test(plain) ? BigInt(plain) : null;
}

/**
 * An exact amount in coins, for settings and for what must add up. `isPadded` keeps trailing zeros,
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
 * An amount for figures and lists: four significant digits and at least two decimals. It is cut,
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
 * Atomic units from what a person typed in coins; null when it is no amount. Both readings of what could
 * be two, as they can be typed so that it is one.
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
 * The decimal text of an amount that can be read in one way only: no grouping, a point, all digits, and
 * never three of them behind it, which could be a group.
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
