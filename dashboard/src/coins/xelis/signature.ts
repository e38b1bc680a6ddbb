// The wallet command that signs a text, and the parser for its response.

import { quoted } from "@/lib/shell";
import { withoutBlanks } from "@/lib/typed";

const DIGITS = 128;

/** The RPC address that the wallet's help suggests. */
const WALLET_URL = "http://127.0.0.1:8081/json_rpc";

/** A shell command that signs a text with the wallet; curl prompts for the password. */
export function signCommand(text: string): string {
  const request = { jsonrpc: "2.0", id: 1, method: "sign_data", params: text };
  return (
    `curl -u USER ${WALLET_URL} -H 'content-type: application/json' ` +
    `-d ${quoted(JSON.stringify(request))}`
  );
}

export type SignatureCheck =
  | { ok: true; signature: string }
  | { ok: false; problem: "empty" | "not_hex" }
  | { ok: false; problem: "wrong_length"; digits: number };

/** Extracts the signature from a pasted signature or from the wallet's whole response. */
export function checkSignature(typed: string): SignatureCheck {
  const inResponse = /"result"\s*:\s*"([^"]*)"/.exec(typed);
  const digits = withoutBlanks(inResponse?.[1] ?? typed)
    .replace(/["']/g, "")
    .toLowerCase();
  if (digits === "") return { ok: false, problem: "empty" };
  if (!/^[0-9a-f]*$/.test(digits)) return { ok: false, problem: "not_hex" };
  if (digits.length !== DIGITS) {
    return { ok: false, problem: "wrong_length", digits: digits.length };
  }
  return { ok: true, signature: digits };
}
