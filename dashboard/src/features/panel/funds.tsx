// Moving funds between accounts, adjusting a miner's balance, and reversing either.

import { useState } from "react";
import { useRead } from "@/api/panel";
import { columns, money as messages } from "@/lib/messages/panel";
import { CheckField, SelectField, TextField } from "@/ui/field";
import { ChangeButton } from "./change";
import { AmountField, Options } from "./parts";
import { atomicOf } from "./units";

const CORRECTIONS = ["deposits", "reconciled"];
const FROM_FEES = ["reserve", "bonus", "donations", "mature", ...CORRECTIONS];
/** The moves that the ledger accepts, except those from a miner's balance. */
const ROUTES: Record<string, string[]> = {
  fees_pplns: FROM_FEES,
  fees_solo: FROM_FEES,
  fees_pps: FROM_FEES,
  fees_fpps: FROM_FEES,
  deposits: ["reserve", "bonus", "mature", "reconciled"],
  reserve: ["fees_pps", "fees_fpps", "mature", ...CORRECTIONS],
  rounding: ["reserve", "bonus", "mature", ...CORRECTIONS],
  donations: ["mature", ...CORRECTIONS],
  bought: ["mature", "reserve", "fees_pplns", "reconciled"],
  bonus: ["fees_pplns", "reserve", "mature", ...CORRECTIONS],
};

export const accountName = (account: string) => messages.accounts[account] ?? account;

const named = (accounts: string[]) =>
  Object.fromEntries(accounts.map((account) => [account, accountName(account)]));

/**
 * The number of the next move. A dialog keeps the one from when it was opened, so that sending it
 * again after an unknown outcome cannot move the funds twice.
 */
function useMoveNumber() {
  const { data } = useRead("/fees");
  return { number: data?.next_move ?? null, disabled: data === undefined };
}

export function MoveButton() {
  const { number, disabled } = useMoveNumber();
  return (
    <ChangeButton
      path="/funds/move"
      disabled={disabled}
      {...messages.move}
      body={(field) => ({
        from: field("from"),
        to: field("to"),
        miner: field("miner") || null,
        amount_atomic: atomicOf(field("amount")),
        is_forced: field("force") !== "",
        number,
      })}
    >
      <MoveFields />
    </ChangeButton>
  );
}

function MoveFields() {
  const [from, setFrom] = useState("fees_pplns");
  const [chosen, choose] = useState("");
  const targets = ROUTES[from] ?? [];
  const to = targets.includes(chosen) ? chosen : targets[0];
  return (
    <>
      <SelectField
        name="from"
        label={messages.from}
        value={from}
        onChange={(event) => setFrom(event.target.value)}
      >
        <Options names={named(Object.keys(ROUTES))} />
      </SelectField>
      <SelectField
        name="to"
        label={messages.to}
        value={to}
        onChange={(event) => choose(event.target.value)}
      >
        <Options names={named(targets)} />
      </SelectField>
      {to === "mature" && (
        <TextField name="miner" label={columns.address} required spellCheck={false} />
      )}
      <AmountField />
      {from === "deposits" && <Override label={messages.skipWalletCheck} />}
    </>
  );
}

export function AdjustButton({ address }: { address: string }) {
  const { number, disabled } = useMoveNumber();
  return (
    <ChangeButton
      path="/funds/move"
      disabled={disabled}
      {...messages.adjust}
      about={address}
      body={(field) => ({
        from: field("direction") === "credit" ? field("account") : "mature",
        to: field("direction") === "credit" ? "mature" : field("account"),
        miner: address,
        amount_atomic: atomicOf(field("amount")),
        is_forced: field("force") !== "",
        number,
      })}
    >
      <AdjustFields />
    </ChangeButton>
  );
}

function AdjustFields() {
  const [direction, setDirection] = useState("credit");
  const [account, setAccount] = useState("fees_pplns");
  const isCredit = direction === "credit";
  return (
    <>
      <SelectField
        name="direction"
        label={messages.direction}
        value={direction}
        onChange={(event) => setDirection(event.target.value)}
      >
        <Options names={messages.directions} />
      </SelectField>
      <SelectField
        name="account"
        label={isCredit ? messages.from : messages.to}
        value={account}
        onChange={(event) => setAccount(event.target.value)}
      >
        <Options names={named(Object.keys(ROUTES))} />
      </SelectField>
      <AmountField />
      {!isCredit && <Override label={messages.allowDebt} />}
      {isCredit && account === "deposits" && <Override label={messages.skipWalletCheck} />}
    </>
  );
}

export const isReversible = ({ change }: { change: string }) =>
  ["funds_moved", "fees_withdrawn"].includes(change);

export function ReverseButton({ index, about }: { index: number; about: string }) {
  return (
    <ChangeButton
      path="/funds/reverse"
      {...messages.reverse}
      about={about}
      body={() => ({ index })}
    />
  );
}

/** The form's field "force". It is off whenever it appears, so that it never carries over. */
export function Override({ label }: { label: string }) {
  const [isOn, setOn] = useState(false);
  return <CheckField name="force" label={label} isOn={isOn} onChange={setOn} />;
}
