// Mining and signing, which only some pages load.

export const setup = {
  official: (program: string) => `${program} (official)`,
  noFlightSheet: "This miner has no HiveOS package. Choose tnn-miner, SRBMiner-MULTI or Rigel.",
  tokenAsWorker: "Worker name for the official miner, which has no password option",
  copyWorker: "Copy worker name",
  wallet: {
    how: "Open Genesix 0.2.0 or xelis_wallet on this device with XSWD enabled. Update a wallet older than 1.24.0, which accepts connections from the whole network.",
    sign: "Sign with wallet",
    stop: "Stop waiting",
    purpose: "Signs a message to prove to the pool that you own an address. No coins are moved.",
    stages: {
      connecting:
        "Connecting to your wallet. If your browser asks, allow it to connect to this device.",
      introducing: "Approve the connection request in your wallet.",
      signing: "Approve the signature request in your wallet.",
    },
    problems: {
      absent:
        "Cannot connect to a wallet. It may be closed, XSWD may be disabled, or your browser may be blocking the connection. You can also sign on the command line.",
      closed: "The wallet closed the connection before signing.",
      denied: "The request was declined in the wallet.",
      refused: (detail: string) => `The wallet rejected the request: ${detail}`,
      garbled: "The wallet returned an invalid response. Sign on the command line instead.",
      stopped: "The wallet did not sign the message.",
    },
  },
  sign_how:
    "You can sign with the sign_data method of the wallet’s RPC server. Start the wallet with --rpc-bind-address 127.0.0.1:8081 and a username and password of your choice (--rpc-username, --rpc-password). Then run this command on the same machine, replacing USER with that username. It prompts for the password.",
  sign_shell: "The command is for a Linux or macOS shell. On Windows, use WSL or Git Bash.",
  signatureHint: "Paste the signature (128 hex digits) or the full response.",
  notHex: "A signature can contain only the characters 0–9 and a–f.",
  wrongLength: (digits: number) => `A signature must have 128 hex digits. This one has ${digits}.`,
} as const;
