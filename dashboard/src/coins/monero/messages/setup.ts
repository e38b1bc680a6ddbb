// Mining and signing, which only some pages load.

export const setup = {
  gui: "In the Monero GUI wallet, open Advanced > Sign/verify, paste the message and sign it. The GUI signs for the wallet’s primary address only.",
  hardware:
    "A hardware wallet such as Trezor or Ledger cannot sign messages. You are paid without signing; ask the pool operator to make the change for you.",
  file: "Or use monero-wallet-cli, which signs files. This command saves the message without a line break at its end. On Windows, use WSL or Git Bash.",
  cli: "Open the wallet in the same directory and run this command. For a subaddress, add its account and address index: sign 0,1 message.txt.",
  signatureHint: "Paste the signature, which starts with SigV2.",
  badSignature: "A signature has 93 characters and starts with SigV2.",
} as const;
