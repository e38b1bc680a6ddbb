import type { Payout } from "@/api/types";
import { blocks, payouts } from "@/lib/messages";
import { formatCount } from "@/lib/number";
import { Amount } from "@/ui/pool/amount";
import { Hash } from "@/ui/pool/hash";
import { PayoutState } from "@/ui/pool/payout-state";
import { TableHead } from "@/ui/table-head";
import { Moment } from "@/ui/when";

/** Payouts, newest first. */
export function PayoutsTable({
  items,
  explorer,
  top,
}: {
  items: readonly Payout[];
  explorer: (hash: string) => string | null;
  /** The chain's top, if a node knows it. */
  top: { topoheight: number } | null | undefined;
}) {
  const { columns } = payouts;
  const numbers = [columns.payees, columns.fee, columns.confirmations, columns.amount];
  return (
    <div className="overflow-x-auto">
      <table className="table table-brief">
        <TableHead
          columns={[
            { name: columns.transaction },
            ...numbers.map((name) => ({ name, isNumber: true })),
            { name: columns.state },
            { name: columns.time, isNumber: true },
          ]}
        />
        <tbody>
          {items.map((payout) => (
            <tr key={payout.id}>
              <td className="whitespace-nowrap">
                <span className="inline-block font-semibold sm:mr-2 sm:min-w-10">
                  {payouts.number(formatCount(payout.id))}
                </span>
                {payout.status === "confirmed" && !payout.tx_hash && blocks.hidden}
                {payout.tx_hash && (
                  <Hash hash={payout.tx_hash} url={explorer(payout.tx_hash)} kind="transaction" />
                )}
              </td>
              <td data-detail data-align="right">
                {formatCount(payout.payees)}
              </td>
              <td data-detail data-align="right">
                <Amount atomic={payout.fee_atomic} />
              </td>
              <td data-detail data-align="right">
                {formatCount(confirmationsOf(payout, top))}
              </td>
              <td data-align="right">
                <Amount atomic={payout.transfer_atomic} />
              </td>
              <td>
                <PayoutState payout={payout} />
              </td>
              <td data-align="right" className="text-muted *:text-right">
                <Moment at_ms={payout.reserved_at_ms} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** Blocks from the executing one to the newest, inclusive; null if unknown. */
export function confirmationsOf(
  payout: Pick<Payout, "topoheight">,
  top: { topoheight: number } | null | undefined,
): number | null {
  if (payout.topoheight === null || !top) return null;
  // A node that lags has not seen that block yet.
  return Math.max(0, top.topoheight - payout.topoheight + 1);
}
