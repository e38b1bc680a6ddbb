// Converts incentive rules to and from form rows in display units.

import { incentives as messages } from "@/lib/messages/panel";
import { edited, type Field, type PoolSettings, shown, type Typed, textOf } from "./setting-fields";

type Rules = {
  tiers: PoolSettings[];
  address_rebates_bps: Record<string, unknown>;
  referral_bps: unknown;
  bonus: PoolSettings | null;
};
export type RulesDraft = { tiers: Typed[]; addresses: Typed[]; rest: Typed };

const PERCENT = { kind: "number", of: 2 } as const;
const WHOLE = { kind: "number", of: 0 } as const;
const HASHRATE: Field = {
  key: "hashrate_min",
  label: messages.hashrate,
  input: { kind: "hashrate" },
};
const REBATE: Field = { key: "rebate_bps", label: messages.rebate, input: PERCENT };
export const TIER: Field[] = [
  HASHRATE,
  { key: "days_min", label: messages.loyalDays, input: WHOLE },
  REBATE,
];
export const ADDRESS: Field[] = [
  { key: "address", label: messages.address, input: { kind: "address" } },
  REBATE,
];
const ALWAYS: Field[] = [
  { key: "referral_bps", ...messages.referral, input: PERCENT },
  {
    key: "period",
    label: messages.bonus,
    input: { kind: "one_of", of: Object.entries(messages.periods) },
  },
];
const WITH_BONUS: Field[] = [
  ...ALWAYS,
  { key: "fee_part_bps", ...messages.feePart, input: PERCENT },
  { key: "mark_bps", ...messages.mark, input: PERCENT },
  { key: "days_min", ...messages.days, input: WHOLE },
  {
    key: "pot_min_atomic",
    // The panel loads this file before it has selected its coin.
    get label() {
      return messages.potMin.label;
    },
    hint: messages.potMin.hint,
    input: { kind: "amount" },
  },
];
const NO_BONUS = { period: "", fee_part_bps: 0, mark_bps: 0, days_min: 0, pot_min_atomic: "0" };

/** The fields beside the two tables. */
export const restFields = ({ period }: PoolSettings) => (period ? WITH_BONUS : ALWAYS);

export function isOn(settings: PoolSettings): boolean {
  const { tiers, addresses, rest } = rowsOf(settings);
  return Boolean(tiers.length || addresses.length || rest.referral_bps || rest.period);
}

export function draftOf(settings: PoolSettings): RulesDraft {
  const { tiers, addresses, rest } = rowsOf(settings);
  const texts = (fields: Field[]) => (row: PoolSettings) =>
    Object.fromEntries(fields.map((field) => [field.key, textOf(field, row)]));
  return {
    tiers: tiers.map(texts(TIER)),
    addresses: addresses.map(texts(ADDRESS)),
    rest: texts(WITH_BONUS)(rest),
  };
}

/** Parses the draft into rules and format errors. */
export function rulesOf(draft: RulesDraft): { rules: Rules; errors: RulesDraft; isWrong: boolean } {
  const tiers = draft.tiers.map((row) => edited(TIER, {}, row));
  const addresses = draft.addresses.map((row) => edited(ADDRESS, {}, row));
  const rest = edited(restFields(draft.rest), {}, draft.rest);
  const rebates = new Map<unknown, unknown>();
  for (const { after, errors } of addresses) {
    if (rebates.has(after.address)) errors.address ??= messages.twice;
    rebates.set(after.address, after.rebate_bps);
  }
  const { referral_bps, ...bonus } = rest.after;
  return {
    rules: {
      tiers: tiers.map((row) => row.after),
      address_rebates_bps: Object.fromEntries(rebates),
      referral_bps,
      bonus: bonus.period ? bonus : null,
    },
    errors: {
      tiers: tiers.map((row) => row.errors),
      addresses: addresses.map((row) => row.errors),
      rest: rest.errors,
    },
    isWrong: [...tiers, ...addresses, rest].some((row) => Object.keys(row.errors).length > 0),
  };
}

/** Each rule by name, for reading and comparing. */
export function ruleLines(settings: PoolSettings): [string, string][] {
  const { tiers, addresses, rest } = rowsOf(settings);
  const line = (name: string, text: string): [string, string] => [name, text];
  return [
    ...tiers.map((row, place) =>
      line(
        messages.tiers.row(place + 1),
        messages.tier(shown(REBATE, row), shown(HASHRATE, row), Number(row.days_min)),
      ),
    ),
    ...addresses.map((row) => line(row.address, messages.back(shown(REBATE, row)))),
    ...restFields(rest).map((field) => line(field.label, shown(field, rest))),
  ];
}

function rowsOf(settings: PoolSettings) {
  const { tiers, address_rebates_bps, referral_bps, bonus } = settings.incentives as Rules;
  const addresses = Object.entries(address_rebates_bps).map(([address, rebate_bps]) => ({
    address,
    rebate_bps,
  }));
  return { tiers, addresses, rest: { referral_bps, ...NO_BONUS, ...bonus } };
}
