// The browser's side of WebAuthn. Binary values are encoded as base64url.

import { login as messages } from "./messages/login";

export type PasskeyProof = {
  id: string;
  client_data_json: string;
  authenticator_data: string;
  signature: string;
  user_handle: string;
};

type AssertionOptions = { challenge: string; rp_id: string };
type CreationOptions = AssertionOptions & {
  rp_name: string;
  user_handle: string;
  user_name: string;
  algorithms: number[];
  exclude: string[];
};

/** A passkey is bound to a host name, so it cannot be used on an IP address. */
export function canUsePasskeys(): boolean {
  return "PublicKeyCredential" in globalThis && !/^([\d.]+|\[.*\])$/.test(location.hostname);
}

/** Signs a challenge with one of this site's passkeys. */
export async function provePasskey({ challenge, rp_id }: AssertionOptions): Promise<PasskeyProof> {
  const credential = await requireCredential(
    navigator.credentials.get({
      publicKey: { challenge: bytesOf(challenge), rpId: rp_id, userVerification: "required" },
    }),
  );
  const response = credential.response as AuthenticatorAssertionResponse;
  if (response.userHandle === null) throw new Error(messages.passkey.notGiven);
  return {
    id: credential.id,
    client_data_json: textOf(response.clientDataJSON),
    authenticator_data: textOf(response.authenticatorData),
    signature: textOf(response.signature),
    user_handle: textOf(response.userHandle),
  };
}

/** Creates a discoverable passkey with user verification, which suffices for a login. */
export async function createPasskey(options: CreationOptions) {
  const name = options.user_name;
  const credential = await requireCredential(
    navigator.credentials.create({
      publicKey: {
        challenge: bytesOf(options.challenge),
        rp: { id: options.rp_id, name: options.rp_name },
        user: { id: bytesOf(options.user_handle), name, displayName: name },
        pubKeyCredParams: options.algorithms.map((alg) => ({ type: "public-key", alg })),
        excludeCredentials: options.exclude.map((id) => ({ type: "public-key", id: bytesOf(id) })),
        authenticatorSelection: {
          residentKey: "required",
          requireResidentKey: true,
          userVerification: "required",
        },
        attestation: "none",
      },
    }),
  );
  const response = credential.response as AuthenticatorAttestationResponse;
  return {
    client_data_json: textOf(response.clientDataJSON),
    attestation_object: textOf(response.attestationObject),
  };
}

async function requireCredential(
  request: Promise<Credential | null>,
): Promise<PublicKeyCredential> {
  const credential = await request.catch((cause: Error) => {
    throw new Error(messages.passkey.problems[cause.name] ?? messages.passkey.notGiven, { cause });
  });
  if (credential === null) throw new Error(messages.passkey.notGiven);
  return credential as PublicKeyCredential;
}

function bytesOf(text: string): Uint8Array<ArrayBuffer> {
  const binary = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
  return Uint8Array.from(binary, (character) => character.charCodeAt(0));
}

function textOf(bytes: ArrayBuffer): string {
  const base64 = btoa(String.fromCharCode(...new Uint8Array(bytes)));
  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}
