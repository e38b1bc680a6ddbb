// Whether the pool works, as the API has judged it. A node of an earlier release reports a stop only
// as a lost quorum.

import type { Nodes } from "./types";

export type Service = Pick<Nodes, "health" | "is_mining_stopped" | "are_payouts_delayed">;

export const isMiningStopped = (nodes: Service | undefined) =>
  Boolean(nodes?.is_mining_stopped || nodes?.health === "no_quorum");

export const arePayoutsDelayed = (nodes: Service | undefined) =>
  Boolean(nodes?.are_payouts_delayed || nodes?.health === "no_quorum");
