// The tokens that workers of an address mine with.

import { useList, useRead } from "@/api/panel";
import { poolNow } from "@/lib/clock";
import { columns } from "@/lib/messages/panel";
import { tokens as words } from "@/lib/messages/panel-miners";
import { SPAN } from "@/lib/time";
import { Tag } from "@/ui/badge";
import { CopyLine } from "@/ui/copy";
import { TextField } from "@/ui/field";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { When } from "@/ui/when";
import { ChangeButton } from "./change";
import { Code, MinerLink } from "./parts";
import { List, Table } from "./table";
import { durationOf } from "./units";

export function TokenRules() {
  return (
    <Panel title={words.rules} flush>
      <List
        list={useList("/tokens", { limit: 10 }, (page) => page.items)}
        empty={words.none}
        keyOf={(row) => row.address}
        columns={[
          { name: columns.address, cell: (row) => <MinerLink address={row.address} /> },
          {
            name: columns.state,
            cell: (row) => (row.is_required ? words.required : words.optional),
          },
          { name: words.title, isNumber: true, cell: (row) => row.tokens },
        ]}
      />
    </Panel>
  );
}

export function Tokens({ address }: { address: string }) {
  return (
    <Loaded
      query={useRead("/tokens/{address}", { of: address })}
      skeleton={<RowsSkeleton rows={2} />}
    >
      {({ is_required, items }) => (
        <Panel
          title={words.title}
          note={is_required ? words.required : words.optional}
          actions={<Actions address={address} isRequired={is_required} />}
          flush
        >
          <Table
            rows={items}
            empty={words.none}
            keyOf={(row) => row.id}
            columns={[
              {
                name: words.token,
                cell: (row) => (
                  <span>
                    <Code>…{row.ending}</Code> {row.is_restored && <Tag>{words.restored}</Tag>}
                  </span>
                ),
              },
              { name: words.label, cell: (row) => row.label || null },
              { name: columns.worker, cell: (row) => row.worker ?? words.anyWorker },
              {
                name: columns.until,
                cell: (row) =>
                  row.expires_at_ms === null ? (
                    words.never
                  ) : (
                    <span>
                      <When at_ms={row.expires_at_ms} />{" "}
                      {row.is_expired && <Tag>{words.expired}</Tag>}
                    </span>
                  ),
              },
              {
                name: columns.actions,
                isNumber: true,
                cell: ({ id, ending }) => (
                  <ChangeButton
                    path="/tokens/revoke"
                    {...words.revoke}
                    about={`…${ending}`}
                    kind="danger"
                    body={() => ({ address, id })}
                  />
                ),
              },
            ]}
          />
        </Panel>
      )}
    </Loaded>
  );
}

function Actions({ address, isRequired }: { address: string; isRequired: boolean }) {
  return (
    <>
      <ChangeButton
        path="/tokens/make"
        label={words.make}
        about={address}
        body={(field) => ({
          address,
          label: field("label"),
          worker: field("worker") || null,
          expires_at_ms: field("days") ? poolNow() + durationOf(field("days"), SPAN.DAY) : null,
        })}
        result={({ token }) => (
          <>
            <p className="mb-3">{words.shownOnce}</p>
            <CopyLine text={token} label={words.copy} wrap />
          </>
        )}
      >
        <TextField name="label" label={words.label} />
        <TextField
          name="worker"
          label={columns.worker}
          hint={words.workerHint}
          autoCapitalize="none"
        />
        <TextField name="days" label={words.days} hint={words.daysHint} inputMode="decimal" />
      </ChangeButton>
      <ChangeButton
        path="/tokens/require"
        {...(isRequired ? words.waive : words.require)}
        about={address}
        body={() => ({ address, is_required: !isRequired })}
      />
    </>
  );
}
