// Numbers that are typed in one unit and kept as whole ones of a smaller: coins as atomic units,
// percent as hundredths of one. Nothing is rounded.

import { withoutSymbol } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { typed as words } from "@/lib/messages/panel";
import { typedNumber, typedWhole } from "@/lib/typed";

/** What was typed, times ten to the power of `digits`; throws what is wrong with it. */
export function scaled(typed: string, digits: number): bigint {
  return scaledBare(typed.replace(/%\s*$/, ""), digits);
}

function scaledBare(bare: string, digits: number): bigint {
  const number = digits === 0 ? typedWhole(bare) : typedNumber(bare);
  if (number === null) throw new Error(words.noNumber(digits));
  if (typeof number !== "string") throw new Error(words.ambiguous(number));
  const [whole = "0", fraction = ""] = number.split(".");
  if (/[1-9]/.test(fraction.slice(digits))) throw new Error(words.noNumber(digits));
  return BigInt(whole + fraction.slice(0, digits).padEnd(digits, "0"));
}

/** The way back; never with three decimals, which could be read as a group. */
export function unscaled(value: bigint, digits: number): string {
  const one = 10n ** BigInt(digits);
  const fraction = (value % one).toString().padStart(digits, "0").replace(/0+$/, "");
  if (fraction === "") return String(value / one);
  return `${value / one}.${fraction}${fraction.length === 3 ? "0" : ""}`;
}

/** As a number of JSON, which must stay exact. */
export function exact(value: bigint): number {
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw new Error(words.tooLarge);
  return Number(value);
}

export const atomicOf = (typed: string) => String(scaledBare(withoutSymbol(typed), coin.decimals));

/** Milliseconds of so many hours or days. */
export const durationOf = (typed: string, unit_ms: number) =>
  exact(scaled(typed, 2) * BigInt(unit_ms / 100));

/** Hashes per second of so many kH/s, or of a number with another unit. */
export function hashrateOf(typed: string): string {
  const unit = /([kmgt](h(\/s)?)?|h(\/s)?)\s*$/i;
  const first = unit.exec(typed)?.[0].charAt(0) ?? "k";
  return String(scaled(typed.replace(unit, ""), 3 * "hkmgt".indexOf(first.toLowerCase())));
}
