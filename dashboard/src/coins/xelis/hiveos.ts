// HiveOS flight sheets. Field names and choices are those of HiveOS and are never translated.

import {
  type Endpoint,
  type FlightSheet,
  hostPort,
  type Program,
  passwordOf,
  type SheetLogin,
} from "@/lib/programs";

/** HiveOS replaces these on each rig, in every field. */
export const WALLET = "%WAL%";
export const WORKER_NAME = "%WORKER_NAME%";

/** Their HiveOS packages pass "Extra config arguments" to the miner and ignore the other fields. */
const CUSTOM_MINERS = ["tnn", "srbminer"];

/** The flight sheet for a miner; null if it does not run on HiveOS. */
export function flightSheet(
  program: Program,
  endpoint: Endpoint,
  login: SheetLogin,
  backups: readonly Endpoint[],
): FlightSheet | null {
  const template = { ...login, address: WALLET, worker: WORKER_NAME };
  const choices = (Miner: string) => ({ Coin: "XEL", Pool: "Configure in miner", Miner });
  if (CUSTOM_MINERS.includes(program.id)) {
    const command = program.command(endpoint, template, backups);
    const config = {
      "Wallet and worker template": WALLET,
      "Pool URL": hostPort(endpoint),
      "Extra config arguments": command.slice(command.indexOf(" ") + 1),
    };
    return { choices: choices("Custom"), isCustom: true, config };
  }
  if (program.id !== "rigel") return null;
  // HiveOS applies one TLS setting to all of Rigel's pools.
  const pools = [endpoint, ...backups].filter(({ is_tls }) => is_tls === endpoint.is_tls);
  const config = {
    Algorithm: "xelishashv3",
    "Wallet template": WALLET,
    "Worker name": WORKER_NAME,
    "Pool URL": pools.map(hostPort).join(" "),
    Password: passwordOf(template),
  };
  return {
    choices: { ...choices("Rigel"), ...(endpoint.is_tls && { TLS: "On" }) },
    isCustom: false,
    config,
  };
}
