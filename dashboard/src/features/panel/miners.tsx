// The list of miners, and the one page that has everything about a miner.

import { useQuery } from "@tanstack/react-query";
import { useEffect } from "react";
import { isMissing } from "@/api/client";
import { useLastError } from "@/api/last-error";
import { panelCoinsQuery, type Read, type Schemas, useList, useRead } from "@/api/panel";
import { plainAmount } from "@/lib/amount";
import { prefixOf } from "@/lib/coin";
import { useForeignAddress } from "@/lib/foreign-address";
import { addresses } from "@/lib/messages";
import { funds } from "@/lib/messages/funds";
import { columns, miners as messages, payouts, settings } from "@/lib/messages/panel";
import { destinations } from "@/lib/messages/panel-gateways";
import { topMiners } from "@/lib/messages/panel-miners";
import { State, Tag } from "@/ui/badge";
import { Banner } from "@/ui/banner";
import { buttonClass } from "@/ui/button";
import { CopyLine } from "@/ui/copy";
import { SelectField, TextField } from "@/ui/field";
import { Note } from "@/ui/form";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { When } from "@/ui/when";
import { AccountList } from "./accounts";
import { ChangeList, useChanges } from "./audit";
import { Bans, MinerBans, useBlockers } from "./bans";
import { ChangeButton, useOperator } from "./change";
import { Destination } from "./destination";
import { AdjustButton } from "./funds";
import { ApprovedSales } from "./gateways";
import { eachHold, UnholdButton } from "./holds";
import { Histories, Summary } from "./miner-view";
import { Back, DetailItem, MinerLink, Options, useUrlState } from "./parts";
import { List } from "./table";
import { TokenRules, Tokens } from "./tokens";
import { TopMiners } from "./top-miners";
import { atomicOf } from "./units";
import { unbroken } from "./wording";
import { Workers } from "./workers";

export function Miners() {
  const { id } = useUrlState();
  return id === undefined ? <All /> : <Miner key={id} address={id} />;
}

function All() {
  return (
    <>
      <PageTitle title={messages.title} />
      <TopMiners />
      <Panel title={topMiners.all} flush>
        <List
          list={useList("/miners", { limit: 15 }, (page) => page.items)}
          empty={messages.none}
          keyOf={(row) => row.address}
          columns={[
            {
              name: columns.address,
              cell: (row) => (
                <span>
                  <MinerLink address={row.address} /> {row.is_held && <Tag>{messages.held}</Tag>}
                </span>
              ),
            },
            {
              name: funds.ready,
              isNumber: true,
              cell: (row) => <Amount atomic={row.balance_atomic} />,
            },
            {
              name: messages.paid,
              isNumber: true,
              cell: (row) => <Amount atomic={row.paid_atomic} />,
            },
            {
              name: messages.lastShare,
              isNumber: true,
              cell: (row) => <When at_ms={row.last_share_ms || null} />,
            },
          ]}
        />
      </Panel>
      <Bans />
      <TokenRules />
    </>
  );
}

function Miner({ address }: { address: string }) {
  const { site_url } = useOperator();
  const query = useRead("/miners/{address}", { of: address });
  const isNew = isMissing(useLastError(query)) && !query.data;
  const isBanned = Boolean(useBlockers(address).data?.bans.length);
  const changes = useChanges({ search: address, limit: 10 });
  // An account lists its addresses of every coin.
  const foreign = useForeignAddress(address, useQuery(panelCoinsQuery).data?.coins ?? []);
  const elsewhere = foreign && `${prefixOf(foreign.coin.name)}/panel/miners?id=${foreign.address}`;
  useEffect(() => {
    if (elsewhere) location.replace(elsewhere);
  }, [elsewhere]);
  return (
    <>
      <PageTitle title={messages.one}>
        <div className="flex gap-2">
          {site_url && (
            <a href={`${site_url}${prefixOf()}/miner/${address}`} className={buttonClass()}>
              {messages.publicPage}
            </a>
          )}
          <Back>{messages.back}</Back>
        </div>
      </PageTitle>
      <CopyLine text={address} label={addresses.copy} wrap />
      {isBanned && <Banner tone="bad">{messages.banned}</Banner>}
      {isNew ? (
        <Note>{messages.noShares}</Note>
      ) : (
        <Loaded query={query} skeleton={<RowsSkeleton cells={1} />}>
          {(terms) => (
            <>
              <Summary address={terms.address} />
              <ApprovedSales approved={terms.approved_sale ? [terms.approved_sale] : []} />
              <Terms {...terms} />
            </>
          )}
        </Loaded>
      )}
      <MinerBans address={address} />
      <Workers address={address} />
      {query.data && <Histories address={query.data.address} />}
      <Panel title={messages.changes} flush>
        <ChangeList list={changes} />
      </Panel>
      <Tokens address={address} />
      <Panel title={messages.accounts} flush>
        <AccountList query={{ search: address }} />
      </Panel>
    </>
  );
}

/** Sends only what differs from the values with which the dialog was opened. */
function PreferencesButton(props: { address: string; preferences: Schemas["Preferences"] }) {
  const { address, preferences } = props;
  const own = preferences.own_threshold_atomic;
  const shown = { threshold: own ? plainAmount(BigInt(own)) : "", scheme: preferences.own_scheme };
  return (
    <ChangeButton
      path="/miners/preferences"
      label={messages.setTerms}
      about={address}
      body={(field) => {
        const payout_threshold_atomic = atomicOf(field("threshold") || "0");
        const scheme = field("scheme") || null;
        const keeps_threshold = payout_threshold_atomic === (own ?? "0");
        const keeps_scheme = scheme === shown.scheme;
        if (keeps_threshold && keeps_scheme) throw new Error(messages.unchanged);
        return { address, payout_threshold_atomic, scheme, keeps_threshold, keeps_scheme };
      }}
    >
      <TextField
        name="threshold"
        label={messages.ownThreshold}
        hint={messages.thresholdHint}
        inputMode="decimal"
        defaultValue={shown.threshold}
      />
      <SelectField name="scheme" label={messages.scheme} defaultValue={shown.scheme ?? ""}>
        <option value="">{messages.poolDefault}</option>
        <Options names={settings.schemes} />
      </SelectField>
    </ChangeButton>
  );
}

function Terms({ address, preferences, hold, luck, ...miner }: Read<"/miners/{address}">) {
  const own = preferences.own_threshold_atomic;
  const actions = (
    <>
      <PreferencesButton address={address} preferences={preferences} />
      <ChangeButton
        path="/holds"
        {...payouts.hold}
        about={address}
        body={() => ({ address, is_held: true })}
      />
      <ChangeButton
        path="/miners/pay"
        label={messages.pay}
        about={address}
        disabled={miner.balance_atomic === "0"}
        body={() => ({ address })}
      />
      <AdjustButton address={address} />
    </>
  );
  return (
    <Panel title={messages.terms} actions={actions}>
      {(hold ? eachHold(hold) : []).map((each) => (
        <div key={each.position} className="mb-2 flex flex-wrap items-center gap-x-3">
          <State tone="warn">{messages.held}</State>
          <span className="min-w-0">
            {each.author}, <When at_ms={each.since_ms} />: {each.reason}
          </span>
          <UnholdButton hold={each} />
        </div>
      ))}
      {miner.funds && (
        <p className="mb-2 [overflow-wrap:anywhere]">{unbroken(miner.funds.next_payout.text)}</p>
      )}
      <dl>
        {luck && (
          <DetailItem name={messages.blocks}>
            {messages.luck(luck.found_blocks, luck.expected_blocks, luck.probability)}
          </DetailItem>
        )}
        <DetailItem name={messages.threshold}>
          {!own && <Tag>{messages.poolDefault}</Tag>}{" "}
          <Amount atomic={preferences.threshold_atomic} />
        </DetailItem>
        <DetailItem name={messages.scheme}>
          {!preferences.own_scheme && <Tag>{messages.poolDefault}</Tag>}{" "}
          {settings.schemes[preferences.scheme]}
        </DetailItem>
        <DetailItem name={destinations.title}>
          <Destination destination={miner.destination} />
        </DetailItem>
      </dl>
    </Panel>
  );
}
