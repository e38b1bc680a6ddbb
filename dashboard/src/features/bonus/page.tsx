import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";
import {
  type AnnouncedBonus,
  bonusesQuery,
  incentivesQuery,
  type PastBonus,
} from "@/api/incentives";
import { formatShortAmount } from "@/lib/amount";
import { describeBonus } from "@/lib/bonus";
import { coin } from "@/lib/coin";
import { bonus as messages } from "@/lib/messages/incentives";
import { formatBasisPoints, formatCount, formatScaled } from "@/lib/number";
import { formatDays, formatDuration } from "@/lib/time";
import { PeriodLink } from "@/ui/incentives/bonus-link";
import { PageTitle } from "@/ui/page-title";
import { Empty, Loaded, Panel } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { type ColumnOf, PagedRows } from "@/ui/rows";
import { Stat } from "@/ui/stat";
import { useNow } from "@/ui/when";
import { Proof } from "./proof";

const route = getRouteApi("/bonus");

const COLUMNS: ColumnOf<PastBonus>[] = [
  { name: messages.period, cell: (bonus) => <PeriodLink bonus={bonus} /> },
  { name: messages.addresses, isNumber: true, cell: (bonus) => formatCount(bonus.addresses) },
  { name: messages.pot, isNumber: true, cell: (bonus) => <Amount atomic={bonus.pot_atomic} /> },
  { name: messages.paid, isNumber: true, cell: (bonus) => <Amount atomic={bonus.paid_atomic} /> },
];

/** The coming bonus and the past ones, or the computation of one of them. */
export default function BonusPage() {
  const { day } = route.useSearch();
  return (
    <div className="flex flex-col gap-5 max-sm:gap-4">
      {day === undefined ? <Overview /> : <Proof day={day} />}
    </div>
  );
}

function Overview() {
  const coming = useQuery(incentivesQuery);
  const past = useInfiniteQuery(bonusesQuery);
  return (
    <>
      <PageTitle title={messages.title} intro={messages.intro} />
      <Loaded query={coming} skeleton={<span className="skeleton h-52 w-full" />}>
        {({ bonus }) =>
          bonus ? (
            <Coming {...bonus} />
          ) : (
            <Panel flush>
              <Empty title={messages.none} />
            </Panel>
          )
        }
      </Loaded>
      {/* Rendered only after the text above has loaded, to avoid a layout shift. */}
      {!coming.isPending && (
        <Panel title={messages.past} flush>
          <PagedRows query={past} columns={COLUMNS} empty={<Empty title={messages.noPast} />} />
        </Panel>
      )}
    </>
  );
}

function Coming({ rules, first_day, last_day, ends_at_ms, pot_atomic, mark_work }: AnnouncedBonus) {
  const left_ms = ends_at_ms - useNow();
  return (
    <Panel title={messages.names[rules.period]} note={formatDays(first_day, last_day)}>
      <dl className="grid gap-4 sm:grid-cols-3">
        <Stat
          size="lg"
          label={messages.pot}
          value={formatShortAmount(pot_atomic)}
          unit={coin.symbol}
        />
        <Stat size="lg" label={messages.left} value={formatDuration(left_ms)} />
        {rules.mark_bps > 0 && (
          <Stat
            size="lg"
            label={messages.markSoFar}
            value={formatScaled(mark_work)}
            unit={messages.hashes}
            note={messages.markOf(formatBasisPoints(rules.mark_bps))}
          />
        )}
      </dl>
      <p className="mt-4 max-w-[46rem] text-muted">{describeBonus(rules)}</p>
    </Panel>
  );
}
