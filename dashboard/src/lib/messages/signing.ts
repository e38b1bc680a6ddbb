// Having a wallet sign a text.

export const signing = {
  text_step: "1. This is the text",
  text_check:
    "It names the pool and what you agree to. Sign nothing that names another website than the pool’s own.",
  copyText: "Copy the text",
  holds: (minutes: string) => `It can be used once, within ${minutes}.`,
  overdue: "This text is too old by now; get a new one.",
  ask: "Get a text to sign",
  askAgain: "Get a new text",
  sign_step: "2. Let your wallet sign it",
  wallet: {
    how: "With a wallet open on this device and its XSWD switched on: Genesix, or xelis_wallet --enable-xswd.",
    sign: "Sign in the wallet",
    stop: "Stop waiting",
    purpose:
      "Signs one line of text, to prove to the pool that an address is yours. No coins move.",
    stages: {
      connecting: "Looking for the wallet. If the browser asks, let it connect to this device.",
      introducing: "Look at your wallet: it asks whether this page may connect.",
      signing: "Look at your wallet: it asks whether to sign the text.",
    },
    problems: {
      absent:
        "No wallet answers. It may be closed, its XSWD off, or this browser may not let pages reach it. The command line below works everywhere.",
      closed: "The wallet closed the connection before it signed.",
      denied: "The request was declined in the wallet.",
      refused: (detail: string) => `The wallet refuses: ${detail}`,
      garbled: "The wallet’s answer cannot be read. Use the command line below.",
      stopped: "The wallet has not signed.",
    },
  },
  command_step: "Or sign on the command line",
  sign_how:
    "The wallet’s RPC server does that, by its method sign_data. Start the wallet with --rpc-bind-address 127.0.0.1:8081 and a user name and password of your choice (--rpc-username, --rpc-password), then run this line on the same machine, with that name instead of USER. It asks for the password.",
  copyCommand: "Copy the command",
  sign_shell: "The line is for a shell as on Linux and macOS; on Windows use WSL or Git Bash.",
  signature: "Signature",
  signatureHint: "Paste what it answers: 128 hex digits, or the whole answer.",
  noSignature: "Paste the signature first.",
  notHex: "A signature consists of the digits 0 to 9 and a to f.",
  wrongLength: (digits: number) => `A signature has 128 digits; this has ${digits}.`,
  checking: "Checking…",
} as const;
