// Account search by name or address, and an account's details.

import { Link, useNavigate } from "@tanstack/react-router";
import { type Read, type Schemas, useList, useRead } from "@/api/panel";
import { columns, roles, accounts as words } from "@/lib/messages/panel";
import { destinations } from "@/lib/messages/panel-gateways";
import { State } from "@/ui/badge";
import { SelectField } from "@/ui/field";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { Segmented } from "@/ui/segmented";
import { When } from "@/ui/when";
import { ChangeButton, useOperator } from "./change";
import { Destination } from "./destination";
import { Invitations } from "./invitations";
import { Back, Fact, MinerLink, Options, Search, usePlace } from "./parts";
import { List, Table } from "./table";

type Detail = Read<"/users/by-name/{name}">;

export function Accounts() {
  const { q, id, tab } = usePlace();
  const navigate = useNavigate();
  const filter = words.filters.find(([name]) => name === tab)?.[0] ?? "all";
  if (id !== undefined) return <Account name={id} />;
  return (
    <>
      <PageTitle title={words.title}>
        <Search label={words.search} />
      </PageTitle>
      {q === "" && <Invitations />}
      {q === "" && (
        <div className="self-start">
          <Segmented
            label={words.show}
            value={filter}
            options={words.filters}
            onChange={(tab) => void navigate({ to: ".", search: { tab }, resetScroll: false })}
          />
        </div>
      )}
      <Panel flush>
        <AccountList query={q !== "" || filter === "all" ? { search: q } : { [filter]: "1" }} />
      </Panel>
    </>
  );
}

export function AccountList({ query }: { query: Record<string, string> }) {
  return (
    <List
      list={useList("/users", query, (page) => page.items)}
      empty={words.none}
      keyOf={(row) => row.name}
      columns={[
        {
          name: columns.name,
          cell: ({ name }) => (
            <Link
              to="/panel/$section"
              params={{ section: "accounts" }}
              search={{ id: name }}
              translate="no"
              className="link"
            >
              {name}
            </Link>
          ),
        },
        { name: columns.state, cell: (row) => <AccountState user={row} /> },
        { name: words.role, cell: (row) => row.role && roles[row.role] },
        { name: words.factor, cell: (row) => (row.has_second_factor ? words.yes : words.no) },
        { name: words.created, isNumber: true, cell: (row) => <When at_ms={row.created_at_ms} /> },
      ]}
    />
  );
}

function Account({ name }: { name: string }) {
  return (
    <>
      <PageTitle title={words.one} aside={name}>
        <Back>{words.back}</Back>
      </PageTitle>
      <Loaded
        query={useRead("/users/by-name/{name}", { of: name })}
        skeleton={<RowsSkeleton cells={1} />}
      >
        {(user) => (
          <>
            <Panel title={words.access} actions={<AccountState user={user} />}>
              <dl>
                <Fact name={words.role}>{user.role ? roles[user.role] : words.noRole}</Fact>
                <Fact name={words.totp}>{user.has_totp ? words.yes : words.no}</Fact>
                <Fact name={words.passkeys}>{user.passkeys}</Fact>
                <Fact name={words.sessions}>{user.sessions}</Fact>
                {user.locked_until_ms && (
                  <Fact name={words.locked}>
                    <When at_ms={user.locked_until_ms} />
                  </Fact>
                )}
                <Fact name={words.lastActive}>
                  <When at_ms={user.active_at_ms} />
                </Fact>
                <Fact name={words.created}>
                  <When at_ms={user.created_at_ms} />
                </Fact>
              </dl>
              <div className="mt-3 flex flex-wrap gap-2 empty:hidden">
                <Actions user={user} />
              </div>
            </Panel>
            <Panel title={words.addresses} flush>
              <Table
                rows={user.addresses}
                empty={words.noAddresses}
                keyOf={(row) => row.address}
                columns={[
                  {
                    name: columns.address,
                    cell: (row) => <MinerLink address={row.address} isWhole />,
                  },
                  {
                    name: columns.state,
                    cell: (row) => (row.is_owned ? words.owned : words.followed),
                  },
                  {
                    name: destinations.title,
                    // Another account may own a tracked address and have set its destination.
                    cell: (row) => row.is_owned && <Destination destination={row.destination} />,
                  },
                ]}
              />
            </Panel>
          </>
        )}
      </Loaded>
    </>
  );
}

function Actions({ user }: { user: Detail }) {
  const operator = useOperator();
  const navigate = useNavigate();
  const { name } = user;
  if (name === operator.name) return <p className="text-sm text-muted">{words.own}</p>;
  if (user.role && operator.role !== "owner")
    return <p className="text-sm text-muted">{words.ownersOnly}</p>;
  const same = { about: name, body: () => ({ name }) };
  return (
    <>
      {(user.is_pending || user.is_suspended) && (
        <ChangeButton
          path="/users/suspend"
          {...(user.is_pending ? words.approve : words.resume)}
          about={name}
          kind="primary"
          body={() => ({ name, is_suspended: false })}
        />
      )}
      <ChangeButton
        path="/users/role"
        {...words.setRole}
        about={name}
        body={(field) => ({ name, role: field("role") })}
      >
        <SelectField name="role" label={words.role} defaultValue={user.role ?? "none"}>
          <Options names={{ none: words.noRole, ...roles }} />
        </SelectField>
      </ChangeButton>
      {user.locked_until_ms && <ChangeButton path="/users/unlock" {...words.unlock} {...same} />}
      {user.has_second_factor && (
        <ChangeButton path="/users/reset-factors" {...words.resetFactors} kind="danger" {...same} />
      )}
      <ChangeButton path="/users/log-out" {...words.logOut} {...same} />
      {!user.is_suspended && (
        <ChangeButton
          path="/users/suspend"
          {...words.suspend}
          about={name}
          kind="danger"
          body={() => ({ name, is_suspended: true })}
        />
      )}
      <ChangeButton
        path="/users/delete"
        {...words.remove}
        kind="danger"
        {...same}
        onDone={() => navigate({ to: ".", search: {} })}
      />
    </>
  );
}

function AccountState({ user }: { user: Schemas["UserRow"] }) {
  if (user.is_suspended) return <State tone="off">{words.suspended}</State>;
  return user.is_pending ? (
    <State tone="warn">{words.pending}</State>
  ) : (
    <State tone="good">{words.active}</State>
  );
}
