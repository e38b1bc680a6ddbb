// The pool's fees, income and price, the ledger's accounts and the reserve.

import { useState } from "react";
import { type Schemas, useRead } from "@/api/panel";
import { formatShortAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { money as messages } from "@/lib/messages/panel";
import { accountList } from "@/lib/messages/panel-finance";
import { providerFees } from "@/lib/messages/panel-gateways";
import { formatPercent } from "@/lib/number";
import { formatMoney, PROVIDERS } from "@/lib/sale";
import { State } from "@/ui/badge";
import { Disclosure } from "@/ui/disclosure";
import { CheckField } from "@/ui/field";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { StatSheet } from "@/ui/stat";
import { Fees } from "./fees";
import { accountName, MoveButton } from "./funds";
import { Income } from "./income";
import { DetailItem, useUrlState } from "./parts";
import { Price } from "./price";
import { Strays } from "./strays";
import { Table } from "./table";
import { WaitingMoves } from "./waiting-moves";

type Account = Schemas["AccountName"];

const OF_MINERS: Account[] = [
  "mature",
  "in_flight",
  "undistributed",
  "immature",
  "paid",
  "network_fees",
  "selling",
  "sold",
];
/** Their ledger balances are negative, so that all accounts sum to zero. */
const SOURCES: Account[] = ["income", "expected", "deposits", "reconciled", "debt", "exchanged"];
const TONES = { safe: "good", low: "warn", exhausted: "bad", stopped: "bad" } as const;

function groupOf(account: Account): string {
  if (SOURCES.includes(account)) return "sources";
  return OF_MINERS.includes(account) ? "miners" : "pool";
}

export function Money() {
  const query = useRead("/accounts");
  const { tab } = useUrlState();
  return (
    <>
      <PageTitle title={messages.title}>
        <MoveButton />
      </PageTitle>
      {/* A link from the to-do list leads to one part, which then comes first. */}
      {tab === "price" && <Price />}
      {tab === "strays" && <Strays />}
      <WaitingMoves />
      <Differences differences={query.data?.differences ?? []} />
      <Fees />
      {query.data?.reserve && <Reserve {...query.data.reserve} />}
      <Income />
      <ProviderFees rows={query.data?.provider_fees ?? []} />
      {tab !== "price" && <Price />}
      <Disclosure title={accountList.title}>
        <Loaded query={query} skeleton={<RowsSkeleton rows={8} cells={1} />}>
          {({ accounts }) => <Accounts accounts={accounts} />}
        </Loaded>
      </Disclosure>
      {tab !== "strays" && (
        <Disclosure title={messages.strays} className="-mt-3">
          <Strays />
        </Disclosure>
      )}
    </>
  );
}

function Differences({ differences }: { differences: Schemas["Difference"][] }) {
  if (differences.length === 0) return null;
  const advice = differences.map(({ kind }) =>
    kind === "surplus" ? accountList.deposit : accountList.repair,
  );
  return (
    <Panel title={accountList.differences} note={[...new Set(advice)].join(" ")}>
      <ul className="grid gap-2 wrap-anywhere">
        {differences.map(({ detail }) => (
          <li key={detail}>{detail}</li>
        ))}
      </ul>
    </Panel>
  );
}

function ProviderFees({ rows }: { rows: Schemas["ProviderFees"][] }) {
  if (rows.length === 0) return null;
  return (
    <Panel title={providerFees.title} note={providerFees.note} flush>
      <Table
        rows={rows}
        keyOf={({ month, provider, currency }) => month + provider + currency}
        columns={[
          { name: providerFees.month, cell: ({ month }) => month },
          { name: providerFees.provider, cell: ({ provider }) => PROVIDERS[provider] },
          {
            name: providerFees.amount,
            isNumber: true,
            cell: ({ provider, amount, currency }) =>
              provider === "stripe" ? providerFees.separately : formatMoney(amount, currency),
          },
        ]}
      />
    </Panel>
  );
}

function Accounts({ accounts }: { accounts: Schemas["AccountAmount"][] }) {
  const [showsZero, setShowsZero] = useState(false);
  const shown = accounts.filter(({ amount_atomic }) => showsZero || amount_atomic !== "0");
  return (
    <>
      <CheckField label={accountList.showZero} isOn={showsZero} onChange={setShowsZero} />
      <div className="my-2 grid gap-4 md:grid-cols-2">
        {Object.entries(messages.groups).map(([group, title]) => {
          const rows = shown.filter(({ account }) => groupOf(account) === group);
          if (rows.length === 0) return null;
          return (
            <Panel key={group} title={title} className="md:even:row-span-2">
              <dl>
                {rows.map(({ account, amount_atomic }) => (
                  <DetailItem key={account} name={accountName(account)}>
                    <Amount atomic={group === "sources" ? -BigInt(amount_atomic) : amount_atomic} />
                  </DetailItem>
                ))}
              </dl>
            </Panel>
          );
        })}
      </div>
    </>
  );
}

function Reserve(reserve: Schemas["Reserve"]) {
  const { level, held_atomic, required_atomic, ruin_per_million } = reserve;
  const unknown = reserve.is_income_unknown ? { value: messages.notKnown } : null;
  const figure = (atomic: string) => ({ value: formatShortAmount(atomic), unit: coin.symbol });
  return (
    <StatSheet
      stats={[
        {
          label: messages.reserve,
          value: <State tone={TONES[level]}>{messages.levels[level]}</State>,
          ...(level === "safe" && unknown),
        },
        { label: messages.holds, ...figure(held_atomic) },
        {
          label: messages.required,
          ...(required_atomic
            ? (unknown ?? figure(required_atomic))
            : { value: messages.noneEnough }),
        },
        {
          label: messages.ruin,
          value: formatPercent(ruin_per_million / 1e6, { digits: 4 }),
          ...(ruin_per_million === 0 && unknown),
        },
      ]}
    />
  );
}
