import { otherBases } from "@/api/nodes";
import { common } from "@/lib/messages";
import { NodeLinks } from "@/ui/node-links";

/** Links to the current page on the other nodes, for when the node that served it is down. */
export function OtherNodes() {
  const bases = otherBases();
  if (bases.length === 0) return <p>{common.nodeDown.later}</p>;
  return <NodeLinks origins={bases} className="justify-center" />;
}
