// The pool's own fees: what is available, who receives it, and withdrawals.

import { type Schemas, useRead } from "@/api/panel";
import { plainAmount } from "@/lib/amount";
import { columns, money } from "@/lib/messages/panel";
import { fees as words } from "@/lib/messages/panel-finance";
import { formatBasisPoints } from "@/lib/number";
import { TextField } from "@/ui/field";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { ChangeButton } from "./change";
import { Amount } from "./funds";
import { Fact, MinerLink } from "./parts";
import { atomicOf } from "./units";

export function Fees() {
  const query = useRead("/fees");
  return (
    <Panel title={words.title} actions={query.data && <WithdrawButton {...query.data} />}>
      <Loaded query={query} skeleton={<RowsSkeleton rows={2} cells={1} />}>
        {({ available_atomic, retained_atomic, recipients }) => (
          <>
            <dl>
              <Fact name={words.available}>
                <Amount atomic={available_atomic} />
              </Fact>
              {retained_atomic !== "0" && (
                <Fact name={words.retained}>
                  <Amount atomic={retained_atomic} />
                </Fact>
              )}
            </dl>
            {retained_atomic !== "0" && <p className="text-sm text-muted">{words.retainedNote}</p>}
            <p className="mt-2 text-sm text-muted">
              {recipients.length > 0 ? words.automatic : words.manual}
            </p>
            {recipients.length > 0 && (
              <dl>
                {recipients.map(({ address, share_bps }) => (
                  <Fact key={address} name={<MinerLink address={address} />}>
                    {formatBasisPoints(share_bps)}
                  </Fact>
                ))}
              </dl>
            )}
          </>
        )}
      </Loaded>
    </Panel>
  );
}

function WithdrawButton({ available_atomic, next_withdrawal }: Schemas["PoolFees"]) {
  return (
    <ChangeButton
      path="/fees/withdraw"
      {...words.withdraw}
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
