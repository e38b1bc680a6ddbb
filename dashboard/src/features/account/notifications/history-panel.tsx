import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { useCoins } from "@/api/coins";
import { type Contact, contactsQuery, type Notice, notificationsQuery } from "@/api/notifications";
import { shortAddress } from "@/lib/address";
import { formatAmount } from "@/lib/amount";
import { type Coin, defaultCoin } from "@/lib/coin";
import { notices } from "@/lib/messages/notifications";
import { formatCount } from "@/lib/number";
import { State } from "@/ui/badge";
import { LoadMore } from "@/ui/load-more";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { TableHead } from "@/ui/table-head";
import { Moment, When } from "@/ui/when";
import { kindName } from "./kinds";

const messages = notices.history;
const { columns } = messages;
const HEAD = [
  { name: columns.notice },
  { name: columns.about },
  { name: columns.to },
  { name: columns.state },
  { name: columns.when, isNumber: true },
];
const TONES = {
  waiting: "busy",
  sent: "good",
  failed: "bad",
  unknown: "warn",
  dropped: "off",
} as const;

export function HistoryPanel() {
  const query = useInfiniteQuery(notificationsQuery);
  const contacts = useQuery(contactsQuery).data?.items ?? [];
  return (
    <Panel title={messages.title} note={messages.note} flush>
      <Loaded query={query} skeleton={<RowsSkeleton rows={2} />}>
        {({ pages }) => {
          const items = pages.flatMap((page) => page.items);
          if (items.length === 0) return <Empty title={messages.none} />;
          return (
            <table className="table">
              <TableHead columns={HEAD} />
              <tbody>
                {items.map((notification) => (
                  <Row key={notification.id} notice={notification} contacts={contacts} />
                ))}
              </tbody>
            </table>
          );
        }}
      </Loaded>
      <LoadMore query={query} />
    </Panel>
  );
}

function aboutOf({ subjects, more, amount_atomic, coin }: Notice, coins: readonly Coin[]): string {
  const names = subjects.map(
    ({ name, worker, text, address }) =>
      name || worker || text || (address && shortAddress(address)),
  );
  // The history has the notifications of all coins, whichever the page shows.
  const of = coin ? coins.find(({ name }) => name === coin) : defaultCoin;
  const amount = amount_atomic && of && `${formatAmount(amount_atomic, { of })} ${of.symbol}`;
  return [amount, ...new Set(names), more > 0 && messages.more(formatCount(more))]
    .filter(Boolean)
    .join(", ");
}

function Row({ notice, contacts }: { notice: Notice; contacts: Contact[] }) {
  const coins = useCoins();
  const { state, way, tries, due_at_ms } = notice;
  const to = contacts.find(({ id }) => id === notice.contact)?.to;
  const why = [tries > 1 && messages.tries(tries), notice.words].filter(Boolean).join(": ");
  return (
    <tr>
      <td data-headline className="whitespace-nowrap font-semibold">
        {kindName(notice.kind)}
      </td>
      <td data-label={columns.about} translate="no" className="[overflow-wrap:anywhere]">
        {aboutOf(notice, coins)}
      </td>
      <td data-label={columns.to} translate="no" className="[overflow-wrap:anywhere]">
        {to ?? (way && notices.ways[way].name)}
      </td>
      <td data-label={columns.state}>
        <div>
          <State tone={TONES[state]}>{messages.states[state]}</State>
          {due_at_ms !== null && (
            <p className="text-sm text-muted">
              {messages.due} <When at_ms={due_at_ms} />
            </p>
          )}
          <p className="max-w-sm text-sm text-muted [overflow-wrap:anywhere]">{why}</p>
        </div>
      </td>
      <td data-label={columns.when} data-align="right">
        <Moment at_ms={notice.raised_at_ms} />
      </td>
    </tr>
  );
}
