// Mining programs for Monero. Each job names its algorithm, so the commands do not.

import { hostPort, type Program, passwordOf } from "@/lib/programs";
import type { Miners } from "../types";

/** XMRig applies options to the preceding `-o`, so each backup repeats them. */
const pools: Program["command"] = (endpoint, login, backups) =>
  [endpoint, ...backups]
    .map(
      (at) =>
        `-o ${hostPort(at)} -u ${login.address}.${login.worker} -p ${passwordOf(login)} -k` +
        (at.is_tls ? " --tls" : ""),
    )
    .join(" ");

const SHARED = { device: "cpu", protocol: "stratum", hasTls: true } as const;

export default {
  programs: [
    {
      ...SHARED,
      id: "xmrig",
      name: "XMRig",
      url: "https://github.com/xmrig/xmrig/releases",
      command: (...target) => `xmrig ${pools(...target)}`,
    },
    {
      ...SHARED,
      id: "xmrig-proxy",
      name: "xmrig-proxy",
      url: "https://github.com/xmrig/xmrig-proxy/releases",
      command: (...target) => `xmrig-proxy --bind 0.0.0.0:3333 ${pools(...target)}`,
    },
  ],
} satisfies Miners;
