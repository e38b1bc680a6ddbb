// The pool's own fees: what it earned, what is set aside, and what it can withdraw.

import { type Schemas, useRead } from "@/api/panel";
import { plainAmount } from "@/lib/amount";
import { columns, money } from "@/lib/messages/panel";
import { income, fees as messages } from "@/lib/messages/panel-finance";
import { formatBasisPoints } from "@/lib/number";
import { TextField } from "@/ui/field";
import { Breakdown, FigureCard } from "@/ui/figure-card";
import { Loaded } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { ChangeButton } from "./change";
import { total, useDays } from "./income-days";
import { DetailItem, figureOf, MinerLink } from "./parts";
import { atomicOf } from "./units";

type Part = { label: string; atomic: bigint };

const PURPOSES = ["incentives", "bonus", "donations", "fee_budget"] as const;
const EARNED = ["pplns_fees_atomic", "solo_fees_atomic", "reserve_result_atomic"] as const;

export function Fees() {
  const price = useRead("/price").data?.current;
  const { data: days } = useDays(30);
  const sums = days && total(days);
  const accounts = useRead("/accounts").data?.accounts;
  const earned = sums && EARNED.map((key) => ({ label: income.columns[key], atomic: sums[key] }));
  const setAside = ({ retained_atomic }: Schemas["PoolFees"]) =>
    accounts && [
      ...PURPOSES.map((name) => ({
        label: messages.purposes[name],
        atomic: BigInt(accounts.find(({ account }) => account === name)?.amount_atomic ?? 0),
      })),
      { label: messages.retained, atomic: BigInt(retained_atomic) },
    ];
  return (
    <Loaded query={useRead("/fees")} skeleton={<span className="skeleton h-40" />}>
      {(fees) => (
        <div className="grid gap-4 md:grid-cols-3">
          <Sum label={messages.earned} hint={messages.earnedHint} parts={earned} price={price} />
          <Sum
            label={messages.setAside}
            hint={messages.setAsideHint}
            parts={setAside(fees)}
            price={price}
          />
          <FigureCard
            label={messages.available}
            hint={fees.recipients.length > 0 ? messages.automatic : messages.manual}
            {...figureOf(BigInt(fees.available_atomic), price)}
            isPrimary
          >
            {fees.recipients.length > 0 && (
              <dl>
                {fees.recipients.map(({ address, share_bps }) => (
                  <DetailItem key={address} name={<MinerLink address={address} />}>
                    {messages.daily(formatBasisPoints(share_bps))}
                  </DetailItem>
                ))}
              </dl>
            )}
            <div className="mt-auto">
              <WithdrawButton {...fees} />
            </div>
          </FigureCard>
        </div>
      )}
    </Loaded>
  );
}

function Sum({
  parts,
  price,
  ...texts
}: {
  label: string;
  hint: string;
  parts: Part[] | undefined;
  price: Schemas["Price"] | null | undefined;
}) {
  const sum = parts?.reduce((all, { atomic }) => all + atomic, 0n);
  const rows = (parts ?? [])
    .filter(({ atomic }) => atomic !== 0n)
    .map(({ label, atomic }) => ({ label, value: <Amount atomic={atomic} /> }));
  return (
    <FigureCard {...texts} {...figureOf(sum, price)}>
      {rows.length > 0 && <Breakdown rows={rows} />}
    </FigureCard>
  );
}

function WithdrawButton({ available_atomic, next_withdrawal }: Schemas["PoolFees"]) {
  return (
    <ChangeButton
      path="/fees/withdraw"
      {...messages.withdraw}
      body={(field) => ({
        address: field("address"),
        amount_atomic: atomicOf(field("amount")),
        number: next_withdrawal,
      })}
    >
      <TextField name="address" label={columns.address} required spellCheck={false} />
      <TextField
        name="amount"
        label={money.amount}
        defaultValue={plainAmount(BigInt(available_atomic))}
        required
        inputMode="decimal"
        autoComplete="off"
      />
    </ChangeButton>
  );
}
