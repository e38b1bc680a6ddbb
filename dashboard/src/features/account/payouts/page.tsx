import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { Link, useSearch } from "@tanstack/react-router";
import { useState } from "react";
import { payoutMethodsQuery, type Sale, salesQuery } from "@/api/account-sales";
import { sales as words } from "@/lib/messages/sales";
import { formatMoney, PROVIDERS } from "@/lib/sale";
import { Empty, Loaded, Panel } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { type ColumnOf, PagedRows } from "@/ui/rows";
import { When } from "@/ui/when";
import { AddressChoice } from "../fees/address-choice";
import { MethodPanel } from "./method";
import { readOnboarding } from "./onboarding";
import { Receipt, SaleStatus } from "./receipt";

const COLUMNS: ColumnOf<Sale>[] = [
  {
    name: words.receipt.name,
    cell: ({ id }) => (
      <Link to="/account/payouts" search={{ sale: id }} className="link">
        {words.receipt.title(id)}
      </Link>
    ),
  },
  { name: words.status, cell: (sale) => <SaleStatus sale={sale} /> },
  { name: words.provider, cell: ({ provider }) => PROVIDERS[provider] },
  { name: words.sold, isNumber: true, cell: (sale) => <Amount atomic={sale.amount_atomic} /> },
  { name: words.net, isNumber: true, cell: ({ net, currency }) => formatMoney(net, currency) },
  { name: words.created, isNumber: true, cell: (sale) => <When at_ms={sale.reserved_at_ms} /> },
];

/** How each owned address is paid, its sales, and the receipt of one. */
export default function PayoutsPage() {
  const { sale } = useSearch({ strict: false });
  return sale === undefined ? <Addresses /> : <Receipt id={sale} />;
}

function Addresses() {
  const query = useQuery(payoutMethodsQuery);
  const [chosen, choose] = useState(() => readOnboarding()?.address);
  return (
    <Loaded query={query} skeleton={<span className="skeleton h-96 w-full" />}>
      {({ terms, items }) => {
        const method = items.find(({ address }) => address === chosen) ?? items[0];
        if (!method) return <Empty title={words.noneOwned}>{words.noneOwnedText}</Empty>;
        return (
          <>
            <div className="max-w-sm">
              <AddressChoice
                label={words.address}
                addresses={items.map(({ address }) => address)}
                value={method.address}
                onChange={choose}
              />
            </div>
            <MethodPanel key={method.address} method={method} terms={terms ?? null} />
            <SalesPanel address={method.address} />
          </>
        );
      }}
    </Loaded>
  );
}

function SalesPanel({ address }: { address: string }) {
  const query = useInfiniteQuery(salesQuery(address));
  return (
    <Panel title={words.list} flush>
      <PagedRows query={query} columns={COLUMNS} empty={<Empty title={words.noSales} />} />
    </Panel>
  );
}
