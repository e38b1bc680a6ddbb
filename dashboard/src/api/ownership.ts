// Proof of address ownership, and the owner's settings. Mutations are sent once, to the current
// node; without a response, their outcome is unknown.

import { type QueryClient, queryOptions } from "@tanstack/react-query";
import { poolNow } from "@/lib/clock";
import { ApiError, client, dataOf, doneOf, type fetchFromAnyNode } from "./client";
import { PRIVATE } from "./privacy";
import type { components } from "./schema";
import { beginSession, endSession, sessionOf } from "./session";

type Schemas = components["schemas"];
export type Challenge = Schemas["OwnerChallenge"];
export type MinerSettings = Schemas["At_OwnerSettings"];
export type OwnToken = Schemas["OwnToken"];
export type SettingsChange = Schemas["ChangeSettings"];
export type NewToken = Schemas["MakeOwnToken"];
export type CreatedToken = Schemas["OwnTokenMade"];
type Proof = Schemas["OpenSession"];
type Signed = { text: string; signature: string };

const OF_MINER = "/api/v1/miners/{address}";

/** Requests a message for the address's wallet to sign. */
export function requestChallenge(address: string) {
  return dataOf(client.POST(`${OF_MINER}/challenge`, { params: { path: { address } } }));
}

/** Opens a session with a signed message. */
export async function proveAddress(address: string, body: Proof): Promise<void> {
  const params = { path: { address } };
  const proved = await dataOf(client.POST(`${OF_MINER}/session`, { params, body }));
  const ends_at_ms = Date.now() + proved.expires_at_ms - poolNow();
  beginSession(address, { secret: proved.session, ends_at_ms });
}

/**
 * Sends a request with the address's session, and drops the session if the node rejects it. Without
 * a session, the request uses the logged-in account.
 */
async function asOwner<T>(
  address: string,
  send: (proof: {
    headers?: { Authorization: string };
    fetch?: typeof fetchFromAnyNode;
  }) => Promise<T>,
): Promise<T> {
  const session = sessionOf(address);
  if (session === null) return send({ fetch: (await import("./private")).fetchPrivately });
  try {
    return await send({ headers: { Authorization: `Bearer ${session.secret}` } });
  } catch (error) {
    const isRejected = error instanceof ApiError && error.status === 401;
    if (isRejected && sessionOf(address)?.secret === session.secret) endSession(address, "refused");
    throw error;
  }
}

/** Ends the session locally at once, even if no node is reached. */
export async function closeSession(address: string): Promise<void> {
  const over = asOwner(address, (proof) =>
    doneOf(client.DELETE(`${OF_MINER}/session`, { params: { path: { address } }, ...proof })),
  );
  endSession(address, "ended");
  await over;
}

/** Ends the address's sessions on all devices; the local one only after the pool confirms. */
export async function closeAllSessions(address: string): Promise<void> {
  await asOwner(address, (proof) =>
    doneOf(client.DELETE(`${OF_MINER}/sessions`, { params: { path: { address } }, ...proof })),
  );
  endSession(address, "all_ended");
}

const settingsKey = (address: string) => ["ownership", address];

export const settingsQuery = (address: string) =>
  queryOptions({
    queryKey: settingsKey(address),
    changesWith: ["miner", "payments", "settings", "coins", "averages"],
    meta: PRIVATE,
    queryFn: ({ signal }) =>
      asOwner(address, (proof) => {
        const params = { path: { address } };
        return dataOf(client.GET(`${OF_MINER}/settings`, { params, ...proof, signal }));
      }),
  });

/** Clears the owner's data, so that the next user of this machine cannot see it. */
export function clearSettings(queryClient: QueryClient, address: string): void {
  queryClient.removeQueries({ queryKey: settingsKey(address) });
}

export function changeSettings(address: string, body: SettingsChange) {
  return asOwner(address, (proof) => {
    const params = { path: { address } };
    return dataOf(client.PATCH(`${OF_MINER}/settings`, { params, ...proof, body }));
  });
}

/** Requests a payout of the balance, regardless of the minimum payout. */
export function requestPayout(address: string) {
  return asOwner(address, (proof) =>
    dataOf(client.POST(`${OF_MINER}/payout-request`, { params: { path: { address } }, ...proof })),
  );
}

export const referralQuery = (address: string) =>
  queryOptions({
    queryKey: [...settingsKey(address), "referral"],
    changesWith: ["miner", "settings", "averages"],
    meta: PRIVATE,
    queryFn: ({ signal }) =>
      asOwner(address, (proof) => {
        const params = { path: { address } };
        return dataOf(client.GET(`${OF_MINER}/referral`, { params, ...proof, signal }));
      }),
  });

/** `proof` is null if the pool does not have the payout's key. */
export const paymentProofQuery = (address: string, id: number) =>
  queryOptions({
    queryKey: [...settingsKey(address), "payment", id],
    changesWith: ["payments"],
    meta: PRIVATE,
    queryFn: async ({ signal }) => {
      try {
        const proof = await asOwner(address, (session) => {
          const options = { params: { path: { address, id } }, ...session, signal };
          return dataOf(client.GET(`${OF_MINER}/payouts/{id}/proof`, options));
        });
        return { proof };
      } catch (error) {
        if (error instanceof ApiError && error.status === 404) return { proof: null };
        throw error;
      }
    },
  });

/** Binds the address to a referrer, which cannot be undone. */
export function bindReferral(address: string, code: string) {
  return asOwner(address, (proof) => {
    const params = { path: { address } };
    return dataOf(client.PUT(`${OF_MINER}/referral`, { params, ...proof, body: { code } }));
  });
}

/** Sets a worker's label; an empty label removes it. */
export function setLabel(address: string, worker: string, label: string) {
  return asOwner(address, (proof) => {
    const params = { path: { address, worker } };
    const body = { label };
    return dataOf(client.PUT(`${OF_MINER}/workers/{worker}/label`, { params, ...proof, body }));
  });
}

/** Removes a worker from lists and alerts until it mines again. */
export function retireWorker(address: string, worker: string) {
  return asOwner(address, (proof) => {
    const params = { path: { address, worker } };
    return doneOf(client.PUT(`${OF_MINER}/workers/{worker}/retired`, { params, ...proof }));
  });
}

/** Creates a token. Its secret appears only in this response. */
export function createToken(address: string, body: NewToken) {
  return asOwner(address, (proof) => {
    const params = { path: { address } };
    return dataOf(client.POST(`${OF_MINER}/tokens`, { params, ...proof, body }));
  });
}

export function revokeToken(address: string, id: string) {
  return asOwner(address, (proof) => {
    const params = { path: { address, id } };
    return doneOf(client.DELETE(`${OF_MINER}/tokens/{id}`, { params, ...proof }));
  });
}

export function evictAccount(address: string) {
  return asOwner(address, (proof) =>
    doneOf(client.DELETE(`${OF_MINER}/account`, { params: { path: { address } }, ...proof })),
  );
}

/** The message that names the address's payment destination, for its wallet to sign. */
export function requestDestinationChallenge(address: string) {
  return asOwner(address, (proof) => {
    const params = { path: { address } };
    return dataOf(client.POST(`${OF_MINER}/destination/challenge`, { params, ...proof }));
  });
}

export function signDestination(address: string, body: Signed) {
  return asOwner(address, (proof) => {
    const params = { path: { address } };
    return doneOf(client.PUT(`${OF_MINER}/destination/signature`, { params, ...proof, body }));
  });
}

export function removeDestination(address: string) {
  return asOwner(address, (proof) =>
    doneOf(client.DELETE(`${OF_MINER}/destination`, { params: { path: { address } }, ...proof })),
  );
}
