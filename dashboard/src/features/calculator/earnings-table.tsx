import { formatShortAmount, toCoins } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { formatFiat, type Price, toFiat } from "@/lib/fiat";
import { calculator } from "@/lib/messages";
import { FigureCard } from "@/ui/figure-card";
import { Panel } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { Fiat } from "@/ui/pool/fiat";
import { type ColumnOf, Rows } from "@/ui/rows";

const PERIODS = [
  { name: "day", days: 1 },
  { name: "week", days: 7 },
  { name: "month", days: 30 },
] as const;
type Period = (typeof PERIODS)[number];

/** `daily` is in atomic units, and `powerCost` per day in the currency of the price. */
export function EarningsTable({
  daily,
  powerCost,
  price,
}: {
  daily: bigint;
  powerCost: number | null;
  price: Price | null;
}) {
  const { columns: names } = calculator;
  const columns: ColumnOf<Period>[] = [
    { name: names.period, cell: ({ name }) => calculator.periods[name] },
    {
      name: names.coins,
      isNumber: true,
      cell: ({ days }) => <Amount atomic={daily * BigInt(days)} short />,
    },
  ];
  if (price) {
    const add = (name: string, perDay: number) =>
      columns.push({
        name,
        isNumber: true,
        cell: ({ days }) => formatFiat(perDay * days, price.currency),
      });
    const revenue = toFiat(toCoins(daily), price);
    add(names.revenue, revenue);
    if (powerCost !== null) {
      add(names.power, powerCost);
      add(names.profit, revenue - powerCost);
    }
  }
  return (
    <>
      <FigureCard
        isPrimary
        label={calculator.daily}
        value={formatShortAmount(daily)}
        unit={coin.symbol}
        note={price ? <Fiat atomic={daily} price={price} /> : undefined}
      />
      <Panel flush className="overflow-hidden">
        <Rows items={[...PERIODS]} columns={columns} />
      </Panel>
    </>
  );
}
