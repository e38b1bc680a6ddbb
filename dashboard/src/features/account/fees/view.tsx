import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import {
  type AccountIncentives,
  accountIncentivesQuery,
  fullCreditsQuery,
  type Owned,
} from "@/api/account-incentives";
import { useHasIncentives, useIncentives } from "@/api/incentives";
import { credits, tiers } from "@/lib/messages/incentives";
import { formatBasisPoints, formatFee } from "@/lib/number";
import { CreditsTable } from "@/ui/incentives/credits-table";
import { StandingSections } from "@/ui/incentives/standing";
import { Empty, Loaded, Panel } from "@/ui/panel";
import { AddressLink } from "@/ui/pool/address";
import { Amount } from "@/ui/pool/amount";
import { type ColumnOf, Rows } from "@/ui/rows";
import { AddressChoice } from "./address-choice";
import { ReferredPanel } from "./referred";
import { ReferrerPanel } from "./referrer";
import { TrackedPanel } from "./tracked";

const COLUMNS: ColumnOf<Owned>[] = [
  { name: tiers.address, cell: ({ address }) => <AddressLink address={address} /> },
  { name: tiers.rebate, isNumber: true, cell: ({ rebate_bps }) => formatBasisPoints(rebate_bps) },
  { name: tiers.fee, isNumber: true, cell: ({ fee }) => formatFee(fee.effective_fee) },
  { name: tiers.open, isNumber: true, cell: (owned) => <Amount atomic={owned.open_fees_atomic} /> },
];

/** The combined rebates of an account's addresses, and its referrals in both directions. */
export default function FeesView() {
  const query = useQuery(accountIncentivesQuery);
  const isOn = useHasIncentives();
  return (
    <Loaded query={query} skeleton={<span className="skeleton h-96 w-full" />}>
      {(own) => (
        <>
          <ReferredPanel addresses={own.addresses} />
          {isOn && <StandingPanel {...own} />}
          {isOn && <TrackedPanel />}
          <ReferrerPanel referrer={own.referrer} />
          {own.addresses.length > 0 && (
            <CreditsPanel addresses={own.addresses.map(({ address }) => address)} />
          )}
        </>
      )}
    </Loaded>
  );
}

function StandingPanel({ standing, addresses }: AccountIncentives) {
  const { incentives } = useIncentives();
  return (
    <Panel title={tiers.joint} note={tiers.jointNote} flush>
      {standing ? (
        <>
          <Rows items={addresses} columns={COLUMNS} />
          <StandingSections
            standing={standing}
            rebate_bps={Math.min(...addresses.map(({ rebate_bps }) => rebate_bps))}
            incentives={incentives}
          />
        </>
      ) : (
        <Empty title={tiers.noneOwned}>{tiers.noneOwnedText}</Empty>
      )}
    </Panel>
  );
}

function CreditsPanel({ addresses }: { addresses: string[] }) {
  const [address, setAddress] = useState(addresses[0] ?? "");
  const query = useInfiniteQuery(fullCreditsQuery(address));
  const choice = (
    <AddressChoice
      label={tiers.address}
      addresses={addresses}
      value={address}
      onChange={setAddress}
    />
  );
  return (
    <Panel title={credits.title} note={credits.note} actions={addresses.length > 1 && choice} flush>
      <CreditsTable query={query} />
    </Panel>
  );
}
