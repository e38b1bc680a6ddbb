import { useInfiniteQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { bonusProofQuery, type PastBonus } from "@/api/incentives";
import { formatAmount } from "@/lib/amount";
import { describeBonus } from "@/lib/bonus";
import { bonus as messages, tiers } from "@/lib/messages/incentives";
import { formatBasisPoints, formatCount, formatExactly } from "@/lib/number";
import { formatDays } from "@/lib/time";
import { buttonClass } from "@/ui/button";
import { PART_COLUMNS } from "@/ui/incentives/bonus-part";
import { LoadMore } from "@/ui/load-more";
import { PageTitle } from "@/ui/page-title";
import { Empty, Loaded, Panel } from "@/ui/panel";
import { AddressLink } from "@/ui/pool/address";
import { Amount } from "@/ui/pool/amount";
import { Rows } from "@/ui/rows";

/** The inputs of the bonus whose period ended on `day`, so that anyone can verify it. */
export function Proof({ day }: { day: number }) {
  const query = useInfiniteQuery(bonusProofQuery(day));
  return (
    <>
      <PageTitle title={messages.title}>
        <Link to="/bonus" activeOptions={{ exact: true }} className={buttonClass()}>
          {messages.all}
        </Link>
      </PageTitle>
      <Loaded query={query} skeleton={<span className="skeleton h-96 w-full" />}>
        {({ pages }) => {
          const bonus = pages[0]?.bonus;
          if (!bonus) return null;
          const parts = pages.flatMap(({ items }) => items).map((part) => ({ ...part, bonus }));
          return (
            <>
              <Totals {...bonus} />
              <Panel title={messages.proof} note={messages.formula} flush>
                {isTooSmall(bonus) || (parts.length === 0 && !query.hasNextPage) ? (
                  <Empty title={whyNoParts(bonus)} />
                ) : (
                  <>
                    <Rows<(typeof parts)[number]>
                      items={parts}
                      columns={[
                        {
                          name: tiers.address,
                          cell: ({ miner }) => <AddressLink address={miner} />,
                        },
                        ...PART_COLUMNS,
                      ]}
                    />
                    <LoadMore query={query} />
                  </>
                )}
              </Panel>
            </>
          );
        }}
      </Loaded>
    </>
  );
}

function Totals(bonus: PastBonus) {
  const { rules, pot_atomic, paid_atomic } = bonus;
  const hashes = (work: string) => `${formatExactly(work)} ${messages.hashes}`;
  const rows = {
    [messages.poolWork]: hashes(bonus.pool_work),
    [messages.markWork(formatBasisPoints(rules.mark_bps))]: hashes(bonus.mark_work),
    [messages.sharedWork]: bonus.shared_work === null ? "–" : hashes(bonus.shared_work),
    [messages.addresses]: formatCount(bonus.addresses),
    [messages.pot]: <Amount atomic={pot_atomic} />,
    [messages.paid]: <Amount atomic={paid_atomic} />,
    [messages.rest]: <Amount atomic={BigInt(pot_atomic) - BigInt(paid_atomic)} />,
  };
  return (
    <Panel title={formatDays(bonus.first_day, bonus.last_day)} note={describeBonus(rules)}>
      <dl className="gap-x-12 text-[0.92rem] md:columns-2">
        {Object.entries(rows).map(([name, value]) => (
          <div
            key={name}
            className="flex break-inside-avoid justify-between gap-4 border-b border-line py-1.5"
          >
            <dt className="text-muted">{name}</dt>
            <dd className="text-right">{value}</dd>
          </div>
        ))}
      </dl>
    </Panel>
  );
}

const isTooSmall = ({ pot_atomic, rules }: PastBonus) =>
  BigInt(pot_atomic) < BigInt(rules.pot_min_atomic);

function whyNoParts(bonus: PastBonus): string {
  if (isTooSmall(bonus)) return messages.tooSmall(formatAmount(bonus.rules.pot_min_atomic));
  return bonus.addresses === 0 ? messages.nobody : messages.noneListed;
}
