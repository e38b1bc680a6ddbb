// For a coin without a folder. The node checks its addresses and signatures.

import type { Adapter } from "../types";
import { words } from "./messages/common";

/** Only what is safe in a URL's path and in a shell command. */
const ADDRESS = /^\w[\w:-]{0,511}$/;

export default {
  checkAddress: (text) =>
    ADDRESS.test(text) ? { ok: true, address: text } : { ok: false, problem: words.problems.shape },
  leadingChars: 10,
  placeholder: (prefix) => (prefix ? `${prefix}:…` : ""),
  protocols: { stratum: "Stratum" },
  words,
  miners: () => import("./miners"),
  signing: () => import("./signing"),
} satisfies Adapter;
