// The accounts of the books, the reserve, and blocks that wait for an operator.

import { useState } from "react";
import { type Schemas, useRead } from "@/api/panel";
import { formatXel } from "@/lib/amount";
import { units } from "@/lib/messages";
import { columns, money as words } from "@/lib/messages/panel";
import { formatCount, formatPercent } from "@/lib/number";
import { State } from "@/ui/badge";
import { SelectField, TextField } from "@/ui/field";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { StatSheet } from "@/ui/stat";
import { ChangeButton } from "./change";
import { Code, Fact, Options, Xel } from "./parts";
import { Table } from "./table";
import { atomicOf } from "./units";

const OF_MINERS = ["mature", "in_flight", "undistributed", "immature", "paid", "network_fees"];
/** The books have them below zero, so that the sum of all is zero. */
const SOURCES = ["income", "expected", "deposits", "reconciled"];
const FROM_FEES = ["reserve", "bonus", "donations", "mature"];
/** Where the ledger lets money move. */
const WAYS: Record<string, string[]> = {
  fees_pplns: FROM_FEES,
  fees_solo: FROM_FEES,
  fees_pps: FROM_FEES,
  fees_fpps: FROM_FEES,
  deposits: ["reserve", "bonus"],
  reserve: ["fees_pps", "fees_fpps"],
  rounding: ["reserve", "bonus", "mature"],
  donations: ["mature"],
  bonus: ["fees_pplns", "reserve"],
};
const TONES = { safe: "good", low: "warn", exhausted: "bad", stopped: "bad" } as const;

const nameOf = (account: string) => words.accounts[account] ?? account;

function groupOf(account: string): string {
  if (SOURCES.includes(account)) return "sources";
  return OF_MINERS.includes(account) ? "miners" : "pool";
}

export function Money() {
  return (
    <>
      <PageTitle title={words.title}>
        <ChangeButton
          path="/funds/move"
          {...words.move}
          body={(field) => ({
            from: field("from"),
            to: field("to"),
            miner: field("miner") || null,
            amount_atomic: atomicOf(field("amount")),
          })}
        >
          <MoveFields />
        </ChangeButton>
      </PageTitle>
      <Loaded query={useRead("/accounts")} skeleton={<RowsSkeleton rows={8} cells={1} />}>
        {({ accounts, reserve }) => (
          <>
            {reserve && <Reserve {...reserve} />}
            <div className="grid gap-4 md:grid-cols-2">
              {Object.entries(words.groups).map(([group, title]) => (
                <Panel key={group} title={title} className="md:even:row-span-2">
                  <dl>
                    {accounts
                      .filter(({ account }) => groupOf(account) === group)
                      .map(({ account, amount_atomic }) => (
                        <Fact key={account} name={nameOf(account)}>
                          <Xel
                            atomic={group === "sources" ? -BigInt(amount_atomic) : amount_atomic}
                          />
                        </Fact>
                      ))}
                  </dl>
                </Panel>
              ))}
            </div>
          </>
        )}
      </Loaded>
      <Strays />
    </>
  );
}

function Reserve({ level, held_atomic, required_atomic, ruin_per_million }: Schemas["Reserve"]) {
  const xel = (atomic: string) => ({ value: formatXel(atomic, { digits: 2 }), unit: units.xel });
  return (
    <StatSheet
      stats={[
        { label: words.reserve, value: <State tone={TONES[level]}>{words.levels[level]}</State> },
        { label: words.holds, ...xel(held_atomic) },
        {
          label: words.required,
          ...(required_atomic ? xel(required_atomic) : { value: words.noneEnough }),
        },
        { label: words.ruin, value: formatPercent(ruin_per_million / 1e6, { digits: 4 }) },
      ]}
    />
  );
}

function MoveFields() {
  const [from, setFrom] = useState("fees_pplns");
  const [chosen, choose] = useState("");
  const targets = WAYS[from] ?? [];
  const to = targets.includes(chosen) ? chosen : targets[0];
  const named = (accounts: string[]) =>
    Object.fromEntries(accounts.map((account) => [account, nameOf(account)]));
  return (
    <>
      <SelectField
        name="from"
        label={words.from}
        value={from}
        onChange={(event) => setFrom(event.target.value)}
      >
        <Options names={named(Object.keys(WAYS))} />
      </SelectField>
      <SelectField
        name="to"
        label={words.to}
        value={to}
        onChange={(event) => choose(event.target.value)}
      >
        <Options names={named(targets)} />
      </SelectField>
      {to === "mature" && (
        <TextField name="miner" label={columns.address} required spellCheck={false} />
      )}
      <TextField
        name="amount"
        label={words.amount}
        required
        inputMode="decimal"
        autoComplete="off"
      />
    </>
  );
}

function Strays() {
  const confirm = (
    <ChangeButton
      path="/blocks/confirm"
      {...words.confirm}
      body={(field) => ({ hash: field("hash"), amount_atomic: atomicOf(field("amount")) })}
    >
      <TextField name="hash" label={words.hash} required spellCheck={false} />
      <TextField
        name="amount"
        label={words.amount}
        required
        inputMode="decimal"
        autoComplete="off"
      />
    </ChangeButton>
  );
  return (
    <Panel title={words.strays} note={words.straysNote} actions={confirm} flush>
      <Loaded
        query={useRead("/blocks/stray", { isOnce: true })}
        skeleton={<RowsSkeleton rows={1} />}
      >
        {({ blocks }) => (
          <Table
            rows={blocks}
            empty={words.noStrays}
            keyOf={(row) => row.hash}
            columns={[
              { name: words.block, cell: (row) => <Code>{row.hash}</Code> },
              { name: words.height, isNumber: true, cell: (row) => formatCount(row.height) },
              {
                name: columns.amount,
                isNumber: true,
                cell: (row) => <Xel atomic={row.amount_atomic} />,
              },
              {
                name: columns.state,
                cell: ({ hash, acknowledged_by, reason }) =>
                  acknowledged_by ? (
                    `${acknowledged_by}: ${reason}`
                  ) : (
                    <ChangeButton
                      path="/blocks/acknowledge"
                      label={words.acknowledge}
                      about={hash}
                      body={() => ({ hash })}
                    />
                  ),
              },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  );
}
