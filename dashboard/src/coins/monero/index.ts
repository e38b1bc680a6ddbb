import type { Adapter } from "../types";
import { words } from "./messages/common";

/**
 * Base58 of 95 or 106 characters, alone or in a payment link. The first character is one that the
 * three networks use. The node verifies the checksum and the network.
 */
const ADDRESS =
  /^(?:monero:)?([45789AB][1-9A-HJ-NP-Za-km-z]{94}(?:[1-9A-HJ-NP-Za-km-z]{11})?)(?:\?|$)/;

export default {
  checkAddress: (text) => {
    const address = ADDRESS.exec(text)?.[1];
    return address ? { ok: true, address } : { ok: false, problem: words.problems.shape };
  },
  leadingChars: 8,
  placeholder: () => "4…",
  walletsUrl: "https://www.getmonero.org/downloads/",
  checkPayment: (hash, key, address) => `check_tx_key ${hash} ${key} ${address}`,
  // Concurrent payouts reach 800 payees an hour; this is the time for 15.
  payoutSpacing_ms: 67_500,
  protocols: { stratum: "Stratum" },
  words,
  miners: () => import("./miners"),
  signing: () => import("./signing"),
} satisfies Adapter;
