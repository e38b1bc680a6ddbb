// Login and logout, which the public and the panel listeners share.

import { type PasskeyProof, provePasskey } from "@/lib/passkey";
import { ApiError, dataOf, doneOf } from "./client";
import { privateClient as client, isLoggedOut } from "./private";

const ACCOUNT = "/api/v1/account";

export type SecondFactor = { code?: string; passkey?: PasskeyProof };
export type Factors = SecondFactor & { password?: string };
/** The result of an accepted proof. */
export type AuthResult = "proved" | "second_factor_required";

export const authApi = {
  logIn: (body: Factors & { name?: string }) =>
    authResultOf(doneOf(client.POST(`${ACCOUNT}/session`, { body }))),
  stepUp: (body: Factors) => authResultOf(doneOf(client.POST(`${ACCOUNT}/step-up`, { body }))),
  passkey: async () => provePasskey(await dataOf(client.POST(`${ACCOUNT}/passkey-challenge`))),
  logOut: () =>
    doneOf(client.DELETE(`${ACCOUNT}/session`)).catch((error: unknown) => {
      if (!isLoggedOut(error)) throw error;
    }),
};

export type AuthApi = typeof authApi;

export async function authResultOf(proof: Promise<void>): Promise<AuthResult> {
  try {
    await proof;
    return "proved";
  } catch (error) {
    if (error instanceof ApiError && error.code === "second_factor_required") return error.code;
    throw error;
  }
}
