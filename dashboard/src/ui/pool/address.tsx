import { Link } from "@tanstack/react-router";
import { shortAddress } from "@/lib/address";

/** A shortened address that links to the miner's page. */
export function AddressLink({ address }: { address: string }) {
  return (
    <Link
      to="/miner/$address"
      params={{ address }}
      title={address}
      translate="no"
      className="font-mono text-[0.86rem] hover:text-accent hover:underline"
    >
      {shortAddress(address)}
    </Link>
  );
}
