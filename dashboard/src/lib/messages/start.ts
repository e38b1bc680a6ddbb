import { coin } from "@/coins/current";

export const start = {
  title: "Start mining",
  intro:
    "No registration is required. Enter your address, copy the command, and watch for your first share below.",
  form: "Miner setup",
  linkedAddress: "Address from the link",
  linkedHint: "If it is not yours, replace it with the address from your wallet.",
  linkedWarning: (address: string) =>
    `Your rewards would go to ${address}, which came from a link. Check that it is yours.`,
  get address() {
    return `Your ${coin.display_name} address`;
  },
  get addressHint() {
    return `Copy it from your ${coin.display_name} wallet. It receives your payouts and identifies your miner page.`;
  },
  get getWallet() {
    return `Get a ${coin.display_name} wallet`;
  },
  worker: "Worker name",
  workerHint: "Choose any name to identify this rig.",
  badWorker: "Use up to 32 letters, digits, dashes or underscores.",
  program: "Mining software",
  device: "Mine with",
  advanced: "Advanced",
  visibility: {
    listed:
      "Anyone can see your address, balance, payouts and worker names. With a wallet signature, you can hide the address from public lists in your miner page’s settings.",
    hidden:
      "This pool lists no miners, but anyone who knows your address can see its balance, payouts and worker names.",
  },
  fiat: (providers: string) =>
    `To be paid by ${providers} instead, add your address to an account after your first share.`,
  node: "Region",
  automatic: "Automatic",
  anyNode: (id: number) => `Node ${id}`,
  difficulty: "Fixed difficulty",
  difficultyHint: "Leave empty for automatic (recommended).",
  badDifficulty: "Enter a whole number greater than zero.",
  scheme: "Reward scheme",
  command: {
    title: "Command",
    copy: "Copy command",
    download: (name: string) => `Download ${name}`,
    yours: "YOUR_ADDRESS",
    placeholder: "Enter your address to complete the command.",
    backup:
      "Add these backup addresses so that your miner fails over automatically if a node goes offline:",
    backupWithScheme:
      "Add these backup addresses, each with the same reward scheme option, so that your miner fails over automatically if a node goes offline:",
    systems:
      "On Linux, prefix the command with ./ if the miner is in the current directory. On Windows, save the command as a .bat file in the miner’s directory.",
  },
  notOffered:
    "This region has no port that this miner supports. Choose another miner or region under Advanced.",
  endpoints: {
    title: "Connection details",
    intro: "Use the closest region, and add another as a backup.",
    introPool:
      "Use the automatic address, which leads to a working node, and add the others as backups.",
    introSingleNode: "Use the address whose protocol your miner supports.",
    columns: {
      node: "Region",
      protocol: "Protocol",
      address: "Address",
      difficulty: "Starting difficulty",
    },
    tls: "TLS",
    copy: "Copy address",
    none: "The pool has not published its connection details. Contact the pool operator.",
  },
  waiting: {
    title: "Your first share",
    idle: "Enter your address and start your miner to see your first share.",
    waiting: "Waiting for your first share…",
    waitingText: (address: string) => `Monitoring ${address}. This page updates automatically.`,
    arrived: "Share accepted!",
    arrivedText: (worker: string, difficulty: string | null) =>
      `The share from “${worker}”${difficulty ? ` (difficulty ${difficulty})` : ""} is stored and will be credited.`,
    known: "This address already mines here.",
    knownText: (workers: number) =>
      `${workers} ${workers === 1 ? "worker" : "workers"} so far. New shares appear here automatically.`,
    open: "Open your miner page",
  },
  qr: "Open on your phone",
} as const;
