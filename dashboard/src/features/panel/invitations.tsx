// The open invitations of operators, and creating one.

import { useRead } from "@/api/panel";
import { columns, roles } from "@/lib/messages/panel";
import { invitations as messages } from "@/lib/messages/panel-invitations";
import { CopyLine } from "@/ui/copy";
import { SelectField, TextField } from "@/ui/field";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { When } from "@/ui/when";
import { ChangeButton } from "./change";
import { Options } from "./parts";
import { Table } from "./table";

export function Invitations() {
  return (
    <Panel title={messages.title} actions={<Invite />} flush>
      <Loaded query={useRead("/invitations")} skeleton={<RowsSkeleton rows={1} cells={1} />}>
        {({ items }) => (
          <Table
            rows={items}
            empty={messages.none}
            keyOf={(row) => row.name}
            columns={[
              { name: messages.username, cell: (row) => <span translate="no">{row.name}</span> },
              { name: messages.role, cell: (row) => roles[row.role] },
              {
                name: messages.invitedBy,
                cell: (row) => <span translate="no">{row.invited_by}</span>,
              },
              { name: messages.expires, cell: (row) => <When at_ms={row.expires_at_ms} /> },
              {
                name: columns.actions,
                cell: ({ name }) => (
                  <ChangeButton
                    path="/invitations/revoke"
                    {...messages.revoke}
                    about={name}
                    kind="danger"
                    body={() => ({ name })}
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

function Invite() {
  return (
    <ChangeButton
      path="/invitations/create"
      {...messages.invite}
      body={(field) => ({ name: field("name"), role: field("role") })}
      result={({ secret }) => (
        <>
          <p className="mb-3">{messages.shownOnce}</p>
          {/* Browsers do not send the fragment, so no proxy logs the secret. */}
          <CopyLine
            text={`${location.origin}/panel/invitation#${secret}`}
            label={messages.copy}
            wrap
          />
        </>
      )}
    >
      <TextField
        name="name"
        label={messages.username}
        required
        autoComplete="off"
        autoCapitalize="none"
        spellCheck={false}
      />
      <SelectField name="role" label={messages.role} defaultValue="viewer">
        <Options names={roles} />
      </SelectField>
    </ChangeButton>
  );
}
