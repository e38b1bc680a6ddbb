// Mining programs for XELIS. The commands follow the programs' own help texts.

import { type Endpoint, hostPort, type Login, type Program, passwordOf } from "@/lib/programs";
import type { Miners } from "../types";
import { flightSheet } from "./hiveos";
import { setup } from "./messages/setup";

const scheme = (endpoint: Endpoint) => (endpoint.is_tls ? "stratum+ssl" : "stratum+tcp");

/** The official miner forwards everything after the worker name, including options. */
function getworkWorker(login: Login): string {
  const password = passwordOf(login);
  const query = password === "x" ? "" : `?${password.replaceAll(",", "&")}`;
  // Double quotes, because a .bat file would pass single quotes on to the miner.
  return query === "" ? login.worker : `"${login.worker}${query}"`;
}

/** For miners whose password is "x" by default. */
function optionalPassword(login: Login): string {
  const password = passwordOf(login);
  return password === "x" ? "" : ` --password ${password}`;
}

/**
 * SRBMiner's manual does not say that a backup pool gets the first pool's password. A failover must
 * not change the reward scheme, so a command that selects one has no backups.
 */
function srbminerPools(endpoint: Endpoint, login: Login, backups: readonly Endpoint[]): string {
  return [endpoint, ...(login.scheme === null ? backups : [])].map(hostPort).join(",");
}

const COMMANDS: readonly Program[] = [
  {
    id: "srbminer",
    name: "SRBMiner-MULTI",
    device: "both",
    protocol: "stratum",
    hasTls: true,
    url: "https://github.com/doktor83/SRBMiner-Multi/releases",
    command: (endpoint, login, backups) =>
      `SRBMiner-MULTI --algorithm xelishashv3 --pool ${srbminerPools(endpoint, login, backups)} ` +
      `--wallet ${login.address}.${login.worker} --password ${passwordOf(login)}` +
      (endpoint.is_tls ? " --tls true" : "") +
      (login.device ? ` --disable-${login.device === "cpu" ? "gpu" : "cpu"}` : ""),
  },
  {
    id: "tnn",
    name: "tnn-miner",
    device: "cpu",
    protocol: "stratum",
    hasTls: false,
    url: "https://gitlab.com/Tritonn204/tnn-miner",
    command: (endpoint, login) =>
      `tnn-miner --xel --stratum --daemon-address ${endpoint.host} --port ${endpoint.port} ` +
      `--wallet ${login.address} --worker-name ${login.worker}${optionalPassword(login)}`,
  },
  {
    id: "rigel",
    name: "Rigel (Nvidia)",
    device: "gpu",
    protocol: "stratum",
    hasTls: true,
    url: "https://github.com/rigelminer/rigel/releases",
    command: (endpoint, login, backups) =>
      `rigel -a xelishashv3 ${[endpoint, ...backups]
        .map((at) => `-o ${scheme(at)}://${hostPort(at)}`)
        .join(" ")} -u ${login.address} -w ${login.worker} -p ${passwordOf(login)}`,
  },
  {
    id: "xelis_miner",
    name: setup.official("xelis_miner"),
    device: "cpu",
    protocol: "getwork",
    hasTls: true,
    url: "https://github.com/xelis-project/xelis-blockchain/releases",
    command: (endpoint, login) =>
      `xelis_miner --daemon-address ${endpoint.is_tls ? "wss" : "ws"}://${hostPort(endpoint)} ` +
      `--miner-address ${login.address} --worker ${getworkWorker(login)}`,
  },
  {
    id: "raftpool",
    name: "raftpool miner",
    device: "cpu",
    protocol: "stratum",
    hasTls: false,
    url: null,
    command: (endpoint, login, backups) =>
      `raftpool miner ${[endpoint, ...backups].map((at) => `--pool ${hostPort(at)}`).join(" ")} ` +
      `--address ${login.address} --worker ${login.worker}${optionalPassword(login)}`,
  },
];

export const PROGRAMS: readonly Program[] = COMMANDS.map((program) => ({
  ...program,
  hiveOs: { sheet: (...rest) => flightSheet(program, ...rest), unsupported: setup.noFlightSheet },
}));

/** The official miner has no password, so it sends a token after the worker's name. */
export function getworkName(worker: string | null, token: string): string {
  return `"${worker ?? "rig1"}?token=${token}"`;
}

export default {
  programs: PROGRAMS,
  tokenAsWorker: { title: setup.tokenAsWorker, copyLabel: setup.copyWorker, name: getworkName },
} satisfies Miners;
