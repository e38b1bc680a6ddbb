import type { Connect } from "@/api/types";
import { endpointsOf, hostPort } from "@/lib/programs";

/**
 * The nodes that have an address of their own. One without a public name falls back to this page's
 * host, which the API cannot compare with the other nodes' names.
 */
export function distinctNodes(nodes: Connect["nodes"], pageHost: string): Connect["nodes"] {
  const taken = new Set<string>();
  return nodes.flatMap((node) => {
    const addressesOf = (endpoints: typeof node.endpoints) =>
      endpointsOf({ ...node, endpoints }, pageHost).map((at) => hostPort(at).toLowerCase());
    const endpoints = node.endpoints.filter((it) => !addressesOf([it]).some((at) => taken.has(at)));
    for (const address of addressesOf(endpoints)) taken.add(address);
    return endpoints.length > 0 ? [{ ...node, endpoints }] : [];
  });
}
