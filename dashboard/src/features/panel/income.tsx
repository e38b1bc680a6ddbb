// The pool's income per day.

import { useState } from "react";
import { useIncome } from "@/api/panel";
import { atomicPerCoin, formatAmount, toCoins } from "@/lib/amount";
import { coin, DEFAULT_COIN } from "@/lib/coin";
import { download } from "@/lib/download";
import { income as words } from "@/lib/messages/panel-finance";
import { formatDay, SPAN } from "@/lib/time";
import { Button } from "@/ui/button";
import { ChartSkeleton, TimeSeries } from "@/ui/chart/time-series";
import { Loaded, Panel } from "@/ui/panel";
import { Segmented } from "@/ui/segmented";
import { useOperator } from "./change";
import { type Amounts, COLUMNS, csvOf, type Day, daysOf, isoDate, total } from "./income-days";
import { Table } from "./table";

type Row = Amounts & { name: string };

export function Income() {
  const [period, setPeriod] = useState<(typeof words.periods)[number][0]>("30");
  const today = Math.floor(useOperator().now_ms / SPAN.DAY);
  const first = Math.max(0, today - Number(period) + 1);
  const query = useIncome(first * SPAN.DAY);
  const days = query.data && daysOf(query.data, first, today);
  const name = `income-${coin.name === DEFAULT_COIN.name ? "" : `${coin.name}-`}${isoDate(first)}-${isoDate(today)}.csv`;
  return (
    <Panel
      title={words.title}
      note={words.note}
      actions={
        <>
          <Segmented
            label={words.period}
            value={period}
            options={words.periods}
            onChange={setPeriod}
          />
          <Button disabled={!days} onClick={() => days && download(name, "text/csv", csvOf(days))}>
            {words.export}
          </Button>
        </>
      }
    >
      <Loaded query={{ ...query, data: days }} skeleton={<ChartSkeleton />}>
        {(rows) => <Figures days={rows} />}
      </Loaded>
    </Panel>
  );
}

function Figures({ days }: { days: Day[] }) {
  const sum = total(days);
  const active = days.filter((day) => COLUMNS.some((key) => day[key] !== 0n));
  const keys = COLUMNS.filter((key) => key === "net_atomic" || days.some((day) => day[key] !== 0n));
  const rows: Row[] = active.map((day) => ({ ...day, name: formatDay(day.day) })).reverse();
  const drawn = active.length > 0 ? days : [];
  const net = {
    name: words.columns.net_atomic,
    values: drawn.map((day) => toCoins(day.net_atomic)),
    format: (coins: number) => formatAmount(BigInt(Math.round(coins * Number(atomicPerCoin())))),
  };
  return (
    <>
      <TimeSeries
        data={{
          times: drawn.map(({ day }) => (day + 0.5) * SPAN.DAY),
          lines: [net],
          step_ms: SPAN.DAY,
        }}
        summary={words.summary(formatAmount(sum.net_atomic))}
        empty={words.empty}
      />
      {rows.length > 0 && (
        <div className="-mx-5 mt-3 max-sm:-mx-4">
          <Table<Row>
            rows={[{ ...sum, name: words.total }, ...rows]}
            keyOf={(row) => row.name}
            columns={[
              { name: words.day, cell: (row) => row.name },
              ...keys.map((key) => ({
                name: words.columns[key],
                isNumber: true,
                cell: (row: Row) => (row[key] === 0n ? "–" : formatAmount(row[key], { digits: 4 })),
              })),
            ]}
          />
        </div>
      )}
    </>
  );
}
