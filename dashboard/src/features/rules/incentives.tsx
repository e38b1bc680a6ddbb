import { Link } from "@tanstack/react-router";
import type { Incentives } from "@/api/incentives";
import { describeBonus } from "@/lib/bonus";
import { schemes } from "@/lib/messages";
import { bonus, incentiveRules as messages, referral, tiers } from "@/lib/messages/incentives";
import { formatBasisPoints, formatFee, formatHashrate } from "@/lib/number";
import { type ColumnOf, Rows } from "@/ui/rows";

type Tier = Incentives["tiers"][number];

/** The section on tiers, referrals and the bonus, with a question for each that the pool has. */
export function incentiveSection(incentives: Incentives | undefined, hasAccounts: boolean) {
  const questions = [];
  if (incentives?.tiers.length) {
    questions.push({ id: "tiers", question: messages.tiers, answer: <Tiers {...incentives} /> });
  }
  if (incentives?.referral) {
    const { commission_bps, lasts_days, bind_within_days } = incentives.referral;
    const answer = (
      <p>
        {referral.terms(formatBasisPoints(commission_bps), lasts_days)}{" "}
        {messages.binding(bind_within_days)}{" "}
        {hasAccounts && (
          <Link to="/account/payouts" search={{ view: "fees" }} className="link">
            {messages.toCode}
          </Link>
        )}
      </p>
    );
    questions.push({ id: "referrals", question: messages.referrals, answer });
  }
  if (incentives?.bonus) {
    const answer = (
      <p>
        {describeBonus(incentives.bonus.rules)}{" "}
        <Link to="/bonus" className="link">
          {bonus.all}
        </Link>
      </p>
    );
    questions.push({ id: "bonus", question: messages.bonus, answer });
  }
  return { id: "incentives", title: messages.title, questions };
}

function Tiers({ tiers: items, hashrate_days, loyalty_days }: Incentives) {
  const columns: ColumnOf<Tier>[] = [
    {
      name: messages.hashrateFrom,
      cell: ({ hashrate_min }) =>
        Number(hashrate_min) > 0 ? formatHashrate(hashrate_min) : messages.any,
    },
    { name: messages.daysFrom, cell: ({ days_min }) => days_min || messages.any },
    { name: tiers.rebate, isNumber: true, cell: (tier) => formatBasisPoints(tier.rebate_bps) },
    ...(items[0]?.fees ?? []).map(({ scheme }, place) => ({
      name: messages.feeOf(schemes.names[scheme] ?? scheme),
      isNumber: true,
      cell: ({ fees }: Tier) => formatFee(fees[place]?.effective_fee),
    })),
  ];
  return (
    <>
      <p>{messages.tiersText}</p>
      <div className="panel my-3 overflow-hidden text-ink">
        <Rows items={items} columns={columns} />
      </div>
      <p>{messages.measures(hashrate_days, loyalty_days)}</p>
    </>
  );
}
