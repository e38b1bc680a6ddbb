// The servers that the site offers to miners, in the order in which a miner should try them.

import { endpointsOf, hostPort } from "@/lib/programs";
import type { Connect } from "./types";

type Node = Connect["nodes"][number];

/** A node, or the pool's own address. */
export type Server = Omit<Node, "serving">;

/** The pool's own address among the servers. No node has this ID. */
export const POOL_ID = 0;

/** Drawn once per visit, so that a command does not change when the list is fetched again. */
const visitOrder = new Map<number, number>();

/**
 * The pool's address, and then the nodes by rank. Nodes of equal rank are shuffled, which spreads
 * the visitors and their backups.
 */
export function serversOf(connect: Connect, pageHost: string, order = visitOrder): Server[] {
  for (const { id } of connect.nodes) if (!order.has(id)) order.set(id, Math.random());
  const nodes = [...connect.nodes].sort(
    (a, b) => a.rank - b.rank || (order.get(a.id) ?? 0) - (order.get(b.id) ?? 0),
  );
  const pool = { id: POOL_ID, name: null, region: null, api_url: null, is_offered: true, rank: -1 };
  return distinct(connect.pool ? [{ ...pool, ...connect.pool }, ...nodes] : nodes, pageHost);
}

/**
 * The servers without their TLS endpoints if the certificate does not cover their name. A pool
 * whose certificate covers no offered name keeps them all, because most miners do not verify it.
 */
export function withValidTls(servers: readonly Server[]): readonly Server[] {
  const isValid = ({ is_offered, is_certified, endpoints }: Server) =>
    is_offered && is_certified && endpoints.some(({ encryption }) => encryption !== "plain");
  if (!servers.some(isValid)) return servers;
  return servers.map((server) => {
    const plain = server.endpoints
      .filter(({ encryption }) => encryption !== "tls")
      .map((endpoint) => ({ ...endpoint, encryption: "plain" as const }));
    return server.is_certified ? server : { ...server, endpoints: plain };
  });
}

/**
 * The servers that have an address of their own. A node without a public name falls back to this
 * page's host, which the API cannot compare with the other names.
 */
function distinct(servers: readonly Server[], pageHost: string): Server[] {
  const taken = new Set<string>();
  return servers.flatMap((server) => {
    const addressesOf = (endpoints: Server["endpoints"]) =>
      endpointsOf({ ...server, endpoints }, pageHost).map((at) => hostPort(at).toLowerCase());
    const endpoints = server.endpoints.filter(
      (it) => !addressesOf([it]).some((at) => taken.has(at)),
    );
    for (const address of addressesOf(endpoints)) taken.add(address);
    return endpoints.length > 0 ? [{ ...server, endpoints }] : [];
  });
}
