import type { DayCredit, FullCredit } from "@/api/incentives";
import { formatAmount } from "@/lib/amount";
import { credits as messages, tiers } from "@/lib/messages/incentives";
import { formatBasisPoints, formatHashrate } from "@/lib/number";
import { formatDay } from "@/lib/time";
import { Empty } from "../panel";
import { Amount } from "../pool/amount";
import { type ColumnOf, type Paged, PagedRows } from "../rows";

type Credit = DayCredit & Partial<FullCredit>;

const COLUMNS: ColumnOf<Credit>[] = [
  { name: messages.day, cell: ({ day }) => formatDay(day) },
  {
    name: messages.standing,
    cell: ({ hashrate, loyal_days }) =>
      loyal_days === null
        ? messages.withOthers
        : messages.standingOf(formatHashrate(hashrate), loyal_days),
  },
  { name: messages.computation, isNumber: true, cell: (credit) => <Computation {...credit} /> },
  {
    name: tiers.rebate,
    isNumber: true,
    cell: (credit) => <Amount atomic={credit.rebate_atomic} />,
  },
];

/** Columns that are empty for most miners. */
const RARE = [
  ["commission_atomic", messages.commission],
  ["to_referrer_atomic", messages.toReferrer],
  ["to_pot_atomic", messages.toPot],
] as const;

/** Each day's credit with what it was computed from. */
export function CreditsTable({ query }: { query: Paged<Credit> }) {
  const items = query.data?.pages.flatMap((page) => page.items) ?? [];
  const used = RARE.filter(([field]) => items.some((credit) => (credit[field] ?? "0") !== "0"));
  const more = used.map(([field, name]) => ({
    name,
    isNumber: true,
    cell: (credit: Credit) => <Amount atomic={credit[field] ?? "0"} />,
  }));
  const empty = <Empty title={messages.empty}>{messages.emptyText}</Empty>;
  return <PagedRows query={query} columns={[...COLUMNS, ...more]} empty={empty} />;
}

function Computation({ fee_atomic, rebate_bps, set_aside_atomic }: Credit) {
  const isCapped = (BigInt(fee_atomic) * BigInt(rebate_bps)) / 10_000n > BigInt(set_aside_atomic);
  return (
    <span>
      {`${formatAmount(fee_atomic, { isPadded: true })} × ${formatBasisPoints(rebate_bps)}`}
      {isCapped && (
        <span className="block text-sm text-muted">
          {messages.capped(formatAmount(set_aside_atomic, { isPadded: true }))}
        </span>
      )}
    </span>
  );
}
