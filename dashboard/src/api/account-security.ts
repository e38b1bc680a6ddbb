// An account's credentials: password, second factors, sessions, tokens and read-only links.

import { queryOptions } from "@tanstack/react-query";
import { createPasskey } from "@/lib/passkey";
import { authResultOf, type SecondFactor } from "./auth";
import { dataOf, doneOf } from "./client";
import { PRIVATE } from "./privacy";
import { privateClient as client } from "./private";
import type { ResponseOf } from "./types";

const ACCOUNT = "/api/v1/account";

export type Security = ResponseOf<typeof securityQuery>;
export type Key = Security["tokens"][number];
export type KeyKind = "tokens" | "links";
export type LinkLimit = NonNullable<Key["limit"]>;
export type NewKey = {
  label: string;
  expires_at_ms?: number;
  is_read_only?: boolean;
  limit?: LinkLimit;
};

const byId = (id: string) => ({ params: { path: { id } } });

export const securityQuery = queryOptions({
  queryKey: ["account", "security"],
  changesWith: ["account", "averages"],
  meta: PRIVATE,
  queryFn: ({ signal }) => dataOf(client.GET(`${ACCOUNT}/security`, { signal })),
});

export function changePassword(password: string) {
  return doneOf(client.PUT(`${ACCOUNT}/password`, { body: { password } }));
}

export function previewSecuring(remove: string[]) {
  return dataOf(client.POST(`${ACCOUNT}/secure/preview`, { body: { remove } }));
}

/** Ends this session too. `remove` has the IDs of the recovery methods to remove. */
export function secureAccount(password: string, remove: string[]) {
  return doneOf(client.POST(`${ACCOUNT}/secure`, { body: { password, remove } }));
}

/** `second` is a method from before the recent changes. */
export function endFormerFactors(second: SecondFactor) {
  return authResultOf(doneOf(client.POST(`${ACCOUNT}/former-factors/end`, { body: second })));
}

/** Requests a TOTP secret. Nothing is stored until a code confirms it. */
export function offerTotp() {
  return dataOf(client.POST(`${ACCOUNT}/totp`));
}

export function setTotp(body: { secret: string; code: string }) {
  return dataOf(client.PUT(`${ACCOUNT}/totp`, { body }));
}

export function removeTotp() {
  return doneOf(client.DELETE(`${ACCOUNT}/totp`));
}

export function replaceRecoveryCodes() {
  return dataOf(client.POST(`${ACCOUNT}/recovery-codes`));
}

export async function addPasskey(label: string) {
  const created = await createPasskey(await dataOf(client.POST(`${ACCOUNT}/passkey-options`)));
  return dataOf(client.POST(`${ACCOUNT}/passkeys`, { body: { label, ...created } }));
}

export function removePasskey(id: string) {
  return doneOf(client.DELETE(`${ACCOUNT}/passkeys/{id}`, byId(id)));
}

export function endSession(id: string) {
  return doneOf(client.DELETE(`${ACCOUNT}/sessions/{id}`, byId(id)));
}

export function endOtherSessions() {
  return doneOf(client.DELETE(`${ACCOUNT}/sessions`));
}

/** Creates a token or a link. Its secret appears only in this response. */
export function createKey(kind: KeyKind, body: NewKey) {
  return dataOf(client.POST(`${ACCOUNT}/${kind}`, { body }));
}

export function revokeKey(kind: KeyKind, id: string) {
  return doneOf(client.DELETE(`${ACCOUNT}/${kind}/{id}`, byId(id)));
}
