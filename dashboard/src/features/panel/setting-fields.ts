// Converts pool settings to and from text in display units. The node lists the fields.

import type { Schemas } from "@/api/panel";
import { checkAddress } from "@/lib/address";
import { coin } from "@/lib/coin";
import { settings as messages } from "@/lib/messages/panel";
import { recipients } from "@/lib/messages/panel-finance";
import { formatMoney } from "@/lib/sale";
import { formatDuration, SPAN } from "@/lib/time";
import { trimmed } from "@/lib/typed";
import { atomicOf, exact, fiatOf, fixed, hashrateOf, scaled, unscaled } from "./units";

export type PoolSettings = Schemas["AdminSettings"];
export type Field = {
  key: string;
  label: string;
  hint?: string;
  input: Schemas["Input"] | { kind: "hashrate" | "address" };
  /** For money: the currencies that have no decimals. */
  wholeCurrencies?: readonly string[];
};
export type Typed = Record<string, string>;
/** A fee recipient as typed. The text of the setting is a JSON list of these. */
export type Recipient = [address: string, percent: string];

const CURRENCY = "gateway.currency";

export const recipientRows = (text: string): Recipient[] => JSON.parse(text);

export function choicesOf({ input }: Field): Record<string, string> | undefined {
  return "of" in input && input.kind !== "number" ? Object.fromEntries(input.of) : undefined;
}

/** A dot in a key separates a table from its field. */
function valueAt(settings: PoolSettings, key: string): unknown {
  const [name = key, inner] = key.split(".");
  const value = settings[name];
  return inner ? (value as PoolSettings | undefined)?.[inner] : value;
}

function store(settings: PoolSettings, key: string, value: unknown): void {
  const [name = key, inner] = key.split(".");
  settings[name] = inner ? { ...(settings[name] as PoolSettings), [inner]: value } : value;
}

/** The currency of the settings' money. */
export const currencyOf = (settings: PoolSettings) => String(valueAt(settings, CURRENCY) ?? "");

const decimalsOf = ({ wholeCurrencies }: Field, settings: PoolSettings) =>
  wholeCurrencies?.includes(currencyOf(settings)) ? 0 : 2;

export function textOf(field: Field, settings: PoolSettings): string {
  const { key, input } = field;
  if (input.kind === "recipients") {
    const shares = Object.entries((settings[key] ?? {}) as Record<string, number>).sort();
    return JSON.stringify(shares.map(([address, bps]) => [address, unscaled(BigInt(bps), 2)]));
  }
  const text = String(valueAt(settings, key) ?? "");
  if (text === "") return text;
  if (input.kind === "number") return unscaled(BigInt(text), input.of);
  if (input.kind === "money") return fixed(BigInt(text), decimalsOf(field, settings));
  if (input.kind === "hashrate") return unscaled(BigInt(text), 3);
  return input.kind.startsWith("amount") ? unscaled(BigInt(text), coin.decimals) : text;
}

/** Throws if the text is invalid. */
function read(field: Field, text: string, settings: PoolSettings): unknown {
  const { key, input } = field;
  if (key === CURRENCY) return trimmed(text).toUpperCase();
  if (input.kind === "money")
    return exact(fiatOf(text, currencyOf(settings), decimalsOf(field, settings)));
  if (input.kind === "number") return exact(scaled(text, input.of));
  if (input.kind === "amount_or_none" && trimmed(text) === "") return null;
  if (input.kind.startsWith("amount")) return atomicOf(text);
  if (input.kind === "hashrate") return hashrateOf(text);
  if (input.kind === "address") return addressOf(text);
  if (input.kind === "recipients") return sharesOf(recipientRows(text));
  if (input.kind === "text") return trimmed(text);
  if (input.kind === "some_of") return text.split(",").filter(Boolean);
  return input.kind === "switch" ? text === "true" : text;
}

function addressOf(text: string): string {
  const checked = checkAddress(text);
  if (!checked.ok) throw new Error(checked.problem);
  return checked.address;
}

function sharesOf(rows: Recipient[]): Record<string, number> {
  const shares = new Map(
    rows.map(([address, part]) => [addressOf(address), exact(scaled(part, 2))]),
  );
  const sum = [...shares.values()].reduce((all, bps) => all + bps, 0);
  if (shares.size < rows.length) throw new Error(recipients.duplicate);
  if ([...shares.values()].includes(0)) throw new Error(recipients.zero);
  if (rows.length > 0 && sum !== 10_000)
    throw new Error(recipients.total(unscaled(BigInt(sum), 2)));
  return Object.fromEntries(shares);
}

/**
 * Applies the edits to the settings; untouched values are sent back unchanged. Money is always
 * parsed from its text, after the currency: 5.00 USD must become 5 JPY as shown, not 500.
 */
export function edited(fields: Field[], before: PoolSettings, typed: Typed) {
  const after = { ...before };
  const errors: Typed = {};
  const isMoney = ({ input }: Field) => input.kind === "money";
  for (const field of [...fields.filter((it) => !isMoney(it)), ...fields.filter(isMoney)]) {
    const text = typed[field.key] ?? (isMoney(field) ? textOf(field, before) : undefined);
    try {
      if (text !== undefined) store(after, field.key, read(field, text, after));
    } catch (error) {
      errors[field.key] = (error as Error).message;
    }
  }
  return { after, errors };
}

/** A duration of a minute or more in larger units: "1 h" for 3600 seconds. */
export function durationText(field: Field, text: string): string | undefined {
  if (!field.key.endsWith("_ms")) return undefined;
  const ms = edited([field], {}, { [field.key]: text }).after[field.key];
  return typeof ms === "number" && ms >= SPAN.MINUTE ? formatDuration(ms) : undefined;
}

export function shown(field: Field, settings: PoolSettings): string {
  const text = textOf(field, settings);
  if (field.input.kind === "recipients") {
    const lines = recipientRows(text).map((row) => recipients.line(...row));
    return lines.join(", ") || messages.unset;
  }
  if (field.input.kind === "money") return formatMoney(text, currencyOf(settings));
  const duration = durationText(field, text);
  if (duration) return `${text} (${duration})`;
  const choices = Object.entries(choicesOf(field) ?? {});
  const chosen = choices.filter(([value]) => text.split(",").includes(value));
  return chosen.map(([, label]) => label).join(", ") || text || messages.unset;
}
