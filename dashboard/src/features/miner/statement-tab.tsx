import { useInfiniteQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { statementQuery } from "@/api/queries";
import type { StatementLine } from "@/api/types";
import { formatAmount, parseAtomic } from "@/lib/amount";
import { poolNow } from "@/lib/clock";
import { coin } from "@/lib/coin";
import { miner } from "@/lib/messages";
import { formatCount } from "@/lib/number";
import { formatDay } from "@/lib/time";
import { LoadMore } from "@/ui/load-more";
import { Empty, Loaded, RowsSkeleton } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { CsvLink } from "@/ui/pool/csv-link";
import { TableHead } from "@/ui/table-head";
import { When } from "@/ui/when";

/** What was booked to a miner, entry by entry. */
export function StatementTab({ address }: { address: string }) {
  const query = useInfiniteQuery(statementQuery(address));
  const { columns } = miner.statement;
  const thisYear = new Date(poolNow()).getUTCFullYear();
  return (
    <Loaded query={query} skeleton={<RowsSkeleton rows={4} />}>
      {({ pages }) => {
        const items = pages.flatMap((page) => page.items);
        if (items.length === 0) {
          return <Empty title={miner.statement.empty}>{miner.statement.emptyText}</Empty>;
        }
        const hasFees = items.some((line) => line.fee_atomic);
        return (
          <>
            <table className="table">
              <TableHead
                columns={[
                  { name: miner.statement.entry },
                  { name: columns.block },
                  ...(hasFees ? [{ name: columns.fee, isNumber: true }] : []),
                  { name: columns.amount, isNumber: true },
                  { name: columns.found, isNumber: true },
                ]}
              />
              <tbody>
                {items.map((line) => (
                  <tr key={`${line.index} ${line.kind}`}>
                    <td data-label={miner.statement.entry} data-headline>
                      {miner.statement.what[line.kind] ?? line.kind}
                    </td>
                    <td data-label={columns.block}>{subjectOf(line, address)}</td>
                    {hasFees && (
                      <td data-label={columns.fee} data-align="right">
                        {line.fee_atomic && <Amount atomic={line.fee_atomic} />}
                      </td>
                    )}
                    <td data-label={columns.amount} data-align="right">
                      <Change line={line} />
                    </td>
                    <td data-label={columns.found} data-align="right">
                      <When at_ms={line.time_ms} />
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
            <LoadMore query={query} />
            <CsvLink path={`/api/v1/miners/${address}/statement.csv`}>
              {miner.csv.statement}
            </CsvLink>
            {[thisYear, thisYear - 1].map((year) => (
              <CsvLink key={year} path={`/api/v1/miners/${address}/yearly.csv?year=${year}`}>
                {miner.csv.yearly(year)}
              </CsvLink>
            ))}
          </>
        );
      }}
    </Loaded>
  );
}

function subjectOf(line: StatementLine, address: string) {
  if (line.block_number) return miner.statement.blockNumber(formatCount(line.block_number));
  if (line.payout_id) return miner.statement.payoutNumber(formatCount(line.payout_id));
  if (!line.day) return "–";
  return (
    <Link
      to="/miner/$address"
      params={{ address }}
      search={{ tab: "fees" }}
      resetScroll={false}
      className="link"
    >
      {formatDay(line.day)}
    </Link>
  );
}

/** The change of the miner's balance, else of whatever account of the miner changed most. */
function Change({ line }: { line: StatementLine }) {
  const amounts = Object.values(line.own_amounts).map((amount) => parseAtomic(amount) ?? 0n);
  const size = (amount: bigint) => (amount < 0n ? -amount : amount);
  const change =
    parseAtomic(line.own_amounts.balances) ??
    amounts.reduce((most, amount) => (size(amount) > size(most) ? amount : most), 0n);
  return (
    <span className={change < 0n ? "text-muted" : undefined}>
      {change > 0n && "+"}
      {formatAmount(change, { digits: coin.decimals })}{" "}
      <span className="text-muted">{coin.symbol}</span>
    </span>
  );
}
