// The HiveOS flight sheet of the start page.

import { coin } from "@/coins/current";

export const hiveos = {
  system: "System",
  commandLine: "Command line",
  name: "HiveOS",
  title: "Flight sheet",
  get intro() {
    return `Add a ${coin.symbol} wallet with your address in HiveOS, and create a flight sheet with these values.`;
  },
  config: "Then open Setup Miner Config and enter these values.",
  templates:
    "HiveOS replaces %WAL% with your wallet’s address and %WORKER_NAME% with each rig’s name. Use rig names without spaces.",
  installation: (miner: string) =>
    `Paste the link to the HiveOS package from the latest release of ${miner}.`,
  copy: (field: string) => `Copy ${field}`,
} as const;
