// Mining and signing, which only some pages load.

export const setup = {
  anyMiner: "Any Stratum miner",
  sign: "Sign the message exactly as shown, using the wallet of this address.",
  signatureHint: "Paste the signature from your wallet.",
} as const;
