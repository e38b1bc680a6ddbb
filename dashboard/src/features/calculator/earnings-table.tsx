import { toCoins } from "@/lib/amount";
import { formatFiat, type Price, toFiat } from "@/lib/fiat";
import { calculator, schemes } from "@/lib/messages";
import { formatBasisPoints } from "@/lib/number";
import { Panel } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { type ColumnOf, Rows } from "@/ui/rows";

const PERIODS = [
  { name: "day", days: 1 },
  { name: "week", days: 7 },
  { name: "month", days: 30 },
] as const;

/** `daily` is in atomic units. */
export type Estimate = { name: string; fee_bps: number; daily: bigint };

/** A row for each scheme. `powerCost` is per day, in the currency of the price. */
export function EarningsTable({
  estimates,
  powerCost,
  price,
}: {
  estimates: Estimate[];
  powerCost: number | null;
  price: Price | null;
}) {
  const earnings = (atomic: bigint, days: number) => {
    const revenue = price ? toFiat(toCoins(atomic), price) : 0;
    return (
      <div className="flex flex-col items-end">
        <Amount atomic={atomic} short />
        {price && <span className="text-sm text-muted">{formatFiat(revenue, price.currency)}</span>}
        {price && powerCost !== null && (
          <span className="text-sm">
            {calculator.profit(formatFiat(revenue - powerCost * days, price.currency))}
          </span>
        )}
      </div>
    );
  };
  const columns: ColumnOf<Estimate>[] = [
    {
      name: calculator.scheme,
      cell: ({ name, fee_bps }) => `${schemes.names[name] ?? name} (${formatBasisPoints(fee_bps)})`,
    },
    ...PERIODS.map(({ name, days }) => ({
      name: calculator.periods[name],
      isNumber: true,
      cell: ({ daily }: Estimate) => earnings(daily * BigInt(days), days),
    })),
  ];
  return (
    <Panel flush className="overflow-hidden">
      <Rows items={estimates} columns={columns} />
    </Panel>
  );
}
