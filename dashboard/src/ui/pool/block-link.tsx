import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { formatCount } from "@/lib/number";

/** A link to a block's page, which verifies the row of `miner`. It shows the height by default. */
export function BlockLink({
  hash,
  height,
  miner,
  className = "link font-semibold",
  children = formatCount(height),
}: {
  hash: string;
  height: number;
  miner?: string;
  className?: string;
  children?: ReactNode;
}) {
  return (
    <Link
      to="/blocks/$hash"
      params={{ hash }}
      search={miner ? { miner } : {}}
      className={className}
    >
      {children}
    </Link>
  );
}
