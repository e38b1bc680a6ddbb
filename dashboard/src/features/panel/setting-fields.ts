// Each setting of the pool as a text in people's units, and back. A setting that the server gains
// does not compile until it has its row here.

import type { Schemas } from "@/api/panel";
import { settings as words } from "@/lib/messages/panel";
import { trimmed } from "@/lib/typed";
import { atomicOf, exact, scaled, unscaled, XEL_DIGITS } from "./units";

export type PoolSettings = Schemas["AdminSettings"];
export type Key = keyof PoolSettings;
export type Typed = Partial<Record<Key, string>>;

type Kind = {
  text: (value: unknown) => string;
  /** Throws what is wrong with the text. */
  value: (text: string) => unknown;
  choices?: Record<string, string>;
};

const plain: Kind = { text: String, value: String };
const number = (digits: number): Kind => ({
  text: (value) => unscaled(BigInt(String(value)), digits),
  value: (text) => exact(scaled(text, digits)),
});
const xel: Kind = { ...number(XEL_DIGITS), value: atomicOf };
const xelOrNone: Kind = {
  text: (value) => (value === null ? "" : xel.text(value)),
  value: (text) => (trimmed(text) === "" ? null : atomicOf(text)),
};
/** The server leaves out some that have their first choice. */
const choice = (choices: Record<string, string>): Kind => ({
  text: (value) => String(value ?? Object.keys(choices)[0]),
  value: String,
  choices,
});
const schemes: Kind = {
  text: (value) =>
    Object.keys(words.schemes)
      .filter((name) => (value as string[]).includes(name))
      .join(),
  value: (text) => text.split(",").filter(Boolean),
  choices: words.schemes,
};

export const FIELDS: Record<Key, Kind & { group: keyof typeof words.groups }> = {
  schemes: { group: "schemes", ...schemes },
  default_scheme: { group: "schemes", ...choice(words.schemes) },
  pplns_window_milli: { group: "schemes", ...number(3) },
  pplns_fee_bps: { group: "schemes", ...number(2) },
  solo_fee_bps: { group: "schemes", ...number(2) },
  pps_fee_bps: { group: "schemes", ...number(2) },
  fpps_fee_bps: { group: "schemes", ...number(2) },
  donation_bps: { group: "schemes", ...number(2) },
  payout_threshold_atomic: { group: "payouts", ...xel },
  payout_interval_ms: { group: "payouts", ...number(3) },
  payout_payees_max: { group: "payouts", ...number(0) },
  payout_daily_limit_atomic: { group: "payouts", ...xel },
  payout_approval_above_atomic: { group: "payouts", ...xelOrNone },
  payout_two_approvals: {
    group: "payouts",
    ...choice(words.approvals),
    value: (text) => text === "true",
  },
  network_fee_payer: { group: "payouts", ...choice(words.payers) },
  reserve_ruin_per_million: { group: "reserve", ...number(4) },
  reserve_floor_atomic: { group: "reserve", ...xel },
  registration: { group: "accounts", ...choice(words.registrations) },
  network: { group: "fixed", ...plain },
  pool_address: { group: "fixed", ...plain },
};

export const KEYS = Object.keys(FIELDS) as Key[];

/** The settings with what was typed; what nobody touched is sent back as it came. */
export function edited(before: PoolSettings, typed: Typed): { after: PoolSettings; errors: Typed } {
  const after = { ...before };
  const errors: Typed = {};
  for (const key of KEYS) {
    const text = typed[key];
    try {
      if (text !== undefined) Object.assign(after, { [key]: FIELDS[key].value(text) });
    } catch (error) {
      errors[key] = (error as Error).message;
    }
  }
  return { after, errors };
}

export function shown(settings: PoolSettings, key: Key): string {
  const { text, choices } = FIELDS[key];
  const parts = text(settings[key]).split(",");
  return parts.map((part) => choices?.[part] ?? part).join(", ") || words.unset;
}

export function differing(before: PoolSettings, after: PoolSettings): Key[] {
  return KEYS.filter((key) => shown(before, key) !== shown(after, key));
}
