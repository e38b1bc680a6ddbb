// Blocks that wait for an operator: stray blocks, and blocks whose fees are not confirmed.

import { useState } from "react";
import { type Schemas, useRead } from "@/api/panel";
import { checkAddress } from "@/lib/address";
import { formatAmount } from "@/lib/amount";
import { columns, settings, money as words } from "@/lib/messages/panel";
import { formatCount } from "@/lib/number";
import { formatAbsolute } from "@/lib/time";
import { SelectField, TextField } from "@/ui/field";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { ChangeButton } from "./change";
import { Override } from "./funds";
import { AmountField, Code, Fact, MinerLink, Options } from "./parts";
import { Table } from "./table";
import { atomicOf } from "./units";

export function Strays() {
  const confirm = (
    <ChangeButton
      path="/blocks/confirm"
      {...words.confirm}
      body={(field) => ({ hash: field("hash"), amount_atomic: atomicOf(field("amount")) })}
    >
      <TextField name="hash" label={words.hash} required spellCheck={false} />
      <AmountField />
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
                cell: (row) => <Amount atomic={row.amount_atomic} />,
              },
              { name: columns.actions, cell: (row) => <Actions {...row} /> },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  );
}

function Actions({ hash, acknowledged_by, reason }: Schemas["StrayBlock"]) {
  return (
    <div className="flex flex-wrap items-center gap-2">
      <ChangeButton
        path="/blocks/distribution"
        {...words.distribute}
        about={hash}
        wide
        body={(field) => ({
          hash,
          scheme: field("scheme"),
          miner: field("miner") || null,
          is_forced: field("force") !== "",
        })}
      >
        <DistributeFields hash={hash} />
        {acknowledged_by && <Override label={words.skipWalletCheck} />}
      </ChangeButton>
      {acknowledged_by ? (
        `${acknowledged_by}: ${reason}`
      ) : (
        <ChangeButton
          path="/blocks/acknowledge"
          label={words.acknowledge}
          about={hash}
          body={() => ({ hash })}
        />
      )}
    </div>
  );
}

function DistributeFields({ hash }: { hash: string }) {
  const [scheme, setScheme] = useState("pplns");
  const [typed, setTyped] = useState("");
  const finder = checkAddress(typed);
  const isSolo = scheme === "solo";
  return (
    <>
      <SelectField
        name="scheme"
        label={words.foundUnder}
        value={scheme}
        onChange={(event) => setScheme(event.target.value)}
      >
        <Options names={settings.schemes} />
      </SelectField>
      {isSolo && (
        <TextField
          name="miner"
          label={words.finder}
          value={typed}
          onChange={(event) => setTyped(event.target.value)}
          required
          spellCheck={false}
        />
      )}
      {!isSolo && <Preview query={{ hash, scheme }} />}
      {isSolo && finder.ok && <Preview query={{ hash, scheme, miner: finder.address }} />}
    </>
  );
}

function Preview({ query }: { query: Record<string, string> }) {
  return (
    <Loaded
      query={useRead("/blocks/distribution", { query, isOnce: true })}
      skeleton={<RowsSkeleton rows={2} />}
    >
      {(plan) => (
        <dl>
          <Fact name={words.minedAt}>{formatAbsolute(plan.mined_at_ms)}</Fact>
          {plan.weights_at_ms !== null && (
            <Fact name={words.weightsAt}>{formatAbsolute(plan.weights_at_ms)}</Fact>
          )}
          <Fact name={words.credited(plan.miners)}>
            <Amount atomic={plan.credited_atomic} />
          </Fact>
          {plan.parts.map(({ miner, amount_atomic, already_paid_atomic: paid }) => (
            <Fact key={miner} name={<MinerLink address={miner} />}>
              <Amount atomic={amount_atomic} />
              {paid !== "0" && (
                <p className="text-muted">{words.alreadyPaid(formatAmount(paid))}</p>
              )}
            </Fact>
          ))}
        </dl>
      )}
    </Loaded>
  );
}
