// Signing a message with a wallet.

export const signing = {
  text_step: "1. Review the message",
  text_check:
    "The message identifies the pool and the action you are authorising. Do not sign it if it names a different website.",
  copyText: "Copy message",
  holds: (minutes: string) => `It can be used once, within ${minutes}.`,
  overdue: "This message has expired. Get a new one.",
  ask: "Get message to sign",
  askAgain: "Get new message",
  sign_step: "2. Sign the message",
  onCommandLine: "Sign on the command line",
  copyCommand: "Copy command",
  signature: "Signature",
  noSignature: "Paste the signature first.",
  checking: "Verifying…",
} as const;
