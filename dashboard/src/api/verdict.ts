// Whether the pool works, as the API has judged it. A node of an earlier release reports a stop only
// as a lost quorum.

import type { Nodes } from "./types";

export type Service = Pick<
  Nodes,
  "health" | "is_mining_stopped" | "is_cut_off" | "are_payouts_delayed"
>;

const hasLostQuorum = (nodes: Service | undefined) =>
  nodes?.health === "no_quorum" && !nodes.is_cut_off;

export const isMiningStopped = (nodes: Service | undefined) =>
  Boolean(nodes?.is_mining_stopped || hasLostQuorum(nodes));

export const arePayoutsDelayed = (nodes: Service | undefined) =>
  Boolean(nodes?.are_payouts_delayed || hasLostQuorum(nodes));
