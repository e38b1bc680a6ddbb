import { hostPort, passwordOf } from "@/lib/programs";
import type { Miners } from "../types";
import { setup } from "./messages/setup";

export default {
  programs: [
    {
      id: "stratum",
      name: setup.anyMiner,
      device: "both",
      protocol: "stratum",
      hasTls: true,
      url: null,
      // The options that most miners share.
      command: (endpoint, login) =>
        `MINER -o stratum+${endpoint.is_tls ? "ssl" : "tcp"}://${hostPort(endpoint)} ` +
        `-u ${login.address}.${login.worker} -p ${passwordOf(login)}`,
    },
  ],
} satisfies Miners;
