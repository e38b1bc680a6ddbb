import { useLocation } from "@tanstack/react-router";
import { otherBases } from "@/api/nodes";
import { prefixOf } from "@/lib/coin";
import { common } from "@/lib/messages";

/** Links to the current page on the other nodes, for when the node that served it is down. */
export function OtherNodes() {
  // Without the fragment, which can hold the secret of a link.
  const path = useLocation({ select: ({ pathname, searchStr }) => pathname + searchStr });
  const bases = otherBases();
  if (bases.length === 0) return <p>{common.nodeDown.later}</p>;
  return (
    <p className="flex flex-wrap justify-center gap-x-4 gap-y-2">
      <span>{common.nodeDown.others}</span>
      {bases.map((base) => (
        <a key={base} href={base + prefixOf() + path} translate="no" className="link">
          {new URL(base).host}
        </a>
      ))}
    </p>
  );
}
