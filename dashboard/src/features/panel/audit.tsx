// The audit log. The node describes each change, in the words that its search matches.

import { type Read, useList } from "@/api/panel";
import { coin } from "@/lib/coin";
import { columns, audit as messages } from "@/lib/messages/panel";
import { formatAbsolute, formatMoment } from "@/lib/time";
import { Tag } from "@/ui/badge";
import { Disclosure } from "@/ui/disclosure";
import { PageTitle } from "@/ui/page-title";
import { Panel } from "@/ui/panel";
import { isReversible, ReverseButton } from "./funds";
import { MonthExport } from "./month-export";
import { MinerLink } from "./parts";
import { List } from "./table";
import { unbroken } from "./wording";

type Change = Read<"/changes">["items"][number];

/** Longer descriptions, such as that of the first settings, are folded. */
const LINES_MAX = 6;

export function Audit() {
  return (
    <>
      <PageTitle title={messages.title}>
        <MonthExport subject="changes" />
      </PageTitle>
      <Panel flush>
        <ChangeList list={useChanges({})} />
      </Panel>
    </>
  );
}

export function useChanges(query: { search?: string; limit?: number }, coinName = coin.name) {
  return useList("/changes", query, (page) => page.items, { coinName });
}

export function ChangeList({
  list,
  coinName = coin.name,
}: {
  list: ReturnType<typeof useChanges>;
  coinName?: string;
}) {
  return (
    <List
      list={list}
      empty={messages.none}
      keyOf={(row) => `${row.index} ${row.change} ${row.details}`}
      columns={[
        {
          name: messages.what,
          cell: (row) => <b className="font-medium md:whitespace-nowrap">{row.title}</b>,
        },
        { name: messages.about, cell: (row) => detailsOf(row, coinName) },
        {
          name: columns.by,
          cell: (row) => <span title={row.author_id ?? undefined}>{row.author}</span>,
        },
        { name: columns.reason, cell: (row) => row.reason },
        {
          name: columns.when,
          isNumber: true,
          cell: (row) => (
            <span title={formatAbsolute(row.time_ms)} className="md:whitespace-nowrap">
              {formatMoment(row.time_ms)}
            </span>
          ),
        },
      ]}
    />
  );
}

function detailsOf(row: Change, coinName: string) {
  const { address, details } = row;
  if (!address && details.length === 0) return null;
  const lines = details.map((line) => <p key={line}>{unbroken(line)}</p>);
  // A change is sent to the page's own coin.
  const canReverse = isReversible(row) && coinName === coin.name;
  return (
    <div className="flex min-w-0 flex-col items-start gap-0.5 max-sm:items-end">
      {address && <MinerLink address={address} coinName={coinName} />}
      {lines.length > LINES_MAX ? (
        <Disclosure title={messages.values(lines.length)}>{lines}</Disclosure>
      ) : (
        lines
      )}
      {row.reversed_at_index ? (
        <Tag>{messages.reversed}</Tag>
      ) : (
        canReverse && <ReverseButton index={row.index} about={details[0] ?? ""} />
      )}
    </div>
  );
}
