// The tokens that workers of an address mine with.

import { useList, useRead } from "@/api/panel";
import { poolNow } from "@/lib/clock";
import { columns } from "@/lib/messages/panel";
import { tokens as messages } from "@/lib/messages/panel-miners";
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
    <Panel title={messages.rules} flush>
      <List
        list={useList("/tokens", { limit: 10 }, (page) => page.items)}
        empty={messages.none}
        keyOf={(row) => row.address}
        columns={[
          { name: columns.address, cell: (row) => <MinerLink address={row.address} /> },
          {
            name: columns.state,
            cell: (row) => (row.is_required ? messages.required : messages.optional),
          },
          { name: messages.title, isNumber: true, cell: (row) => row.tokens },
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
          title={messages.title}
          note={is_required ? messages.required : messages.optional}
          actions={<Actions address={address} isRequired={is_required} />}
          flush
        >
          <Table
            rows={items}
            empty={messages.none}
            keyOf={(row) => row.id}
            columns={[
              {
                name: messages.token,
                cell: (row) => (
                  <span>
                    <Code>…{row.ending}</Code> {row.is_restored && <Tag>{messages.restored}</Tag>}
                  </span>
                ),
              },
              { name: messages.label, cell: (row) => row.label || null },
              { name: columns.worker, cell: (row) => row.worker ?? messages.anyWorker },
              {
                name: columns.until,
                cell: (row) =>
                  row.expires_at_ms === null ? (
                    messages.never
                  ) : (
                    <span>
                      <When at_ms={row.expires_at_ms} />{" "}
                      {row.is_expired && <Tag>{messages.expired}</Tag>}
                    </span>
                  ),
              },
              {
                name: columns.actions,
                isNumber: true,
                cell: ({ id, ending }) => (
                  <ChangeButton
                    path="/tokens/revoke"
                    {...messages.revoke}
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
        label={messages.make}
        about={address}
        body={(field) => ({
          address,
          label: field("label"),
          worker: field("worker") || null,
          expires_at_ms: field("days") ? poolNow() + durationOf(field("days"), SPAN.DAY) : null,
        })}
        result={({ token }) => (
          <>
            <p className="mb-3">{messages.shownOnce}</p>
            <CopyLine text={token} label={messages.copy} wrap />
          </>
        )}
      >
        <TextField name="label" label={messages.label} />
        <TextField
          name="worker"
          label={columns.worker}
          hint={messages.workerHint}
          autoCapitalize="none"
        />
        <TextField name="days" label={messages.days} hint={messages.daysHint} inputMode="decimal" />
      </ChangeButton>
      <ChangeButton
        path="/tokens/require"
        {...(isRequired ? messages.waive : messages.require)}
        about={address}
        body={() => ({ address, is_required: !isRequired })}
      />
    </>
  );
}
