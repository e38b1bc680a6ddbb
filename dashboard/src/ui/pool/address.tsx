import { Link } from "@tanstack/react-router";
import { shortAddress } from "@/lib/address";

/** A miner's address, short, leading to its page. */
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
