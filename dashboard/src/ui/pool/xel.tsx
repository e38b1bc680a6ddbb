import { formatXel } from "@/lib/amount";
import { units } from "@/lib/messages";

/** An amount to the atomic unit, for whoever checks it by hand. */
export function Xel({ atomic }: { atomic: string | bigint }) {
  return (
    <span className="whitespace-nowrap">
      {formatXel(atomic, { digits: 8 })} <span className="text-muted">{units.xel}</span>
    </span>
  );
}
