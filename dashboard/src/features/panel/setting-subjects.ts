// Which tab a setting is on, and whether it has any effect.

import type { PoolSettings } from "./setting-fields";

const SUBJECTS = {
  fees: /^(schemes|default_scheme|donation_bps|fee_recipients_bps|\w+_fee_bps|(pplns|reserve)_\w+)$/,
  payouts: /^(payout_|network_fee_payer)/,
  incentives: /^incentives/,
  gateways: /^gateway/,
};

export type Subject = keyof typeof SUBJECTS | "advanced";

export function subjectOf(key: string): Subject {
  const found = Object.entries(SUBJECTS).find(([, pattern]) => pattern.test(key));
  return (found?.[0] ?? "advanced") as Subject;
}

/** PPLNS settings always apply, because PPS and FPPS fall back to PPLNS. */
export function isInUse(key: string, settings: PoolSettings): boolean {
  const offers = (scheme: string) => (settings.schemes as string[]).includes(scheme);
  const scheme = /^(solo|pps|fpps)_fee_bps$/.exec(key)?.[1];
  if (scheme) return offers(scheme);
  if (key.startsWith("reserve_")) return offers("pps") || offers("fpps");
  if (key === "history_days") return !settings.history_forever;
  if (!key.startsWith("gateway.") || key === "gateway.providers") return true;
  return (settings.gateway as { providers: string[] }).providers.length > 0;
}

/** Whether the rule is in force that restricts some changes to the command line. */
export function needsTwoApprovals(settings: PoolSettings): boolean {
  return settings.payout_two_approvals === true && settings.payout_approval_above_atomic !== null;
}
