// Who did what, and why.

import { type Read, useList } from "@/api/panel";
import { checkAddress } from "@/lib/address";
import { formatXel } from "@/lib/amount";
import { units } from "@/lib/messages";
import { columns, audit as words } from "@/lib/messages/panel";
import { formatAbsolute, formatMoment } from "@/lib/time";
import { PageTitle } from "@/ui/page-title";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { ShowButton } from "./change";
import { MinerLink, Search, usePlace } from "./parts";
import type { PoolSettings } from "./setting-fields";
import { Difference, Values } from "./settings";
import { List } from "./table";

export function Audit() {
  const list = useList("/changes", { search: usePlace().q }, (page) => page.items);
  return (
    <>
      <PageTitle title={words.title}>
        <Search label={words.search} />
      </PageTitle>
      <Panel flush>
        <List
          list={list}
          empty={words.none}
          keyOf={(row) => row.index}
          columns={[
            {
              name: words.what,
              cell: (row) => (
                <b className="font-medium md:whitespace-nowrap">{words.kinds[row.change]}</b>
              ),
            },
            { name: words.about, cell: (row) => <About {...row} /> },
            { name: columns.by, cell: (row) => row.author },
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
      </Panel>
    </>
  );
}

function About({ about, change, settings, index }: Read<"/changes">["items"][number]) {
  if (settings)
    return (
      <ShowButton label={words.details} title={words.kinds.settings_changed}>
        <SettingsChange index={index} after={settings} />
      </ShowButton>
    );
  if (change === "funds_moved")
    return about?.replace(/^\d+/, (atomic) => `${formatXel(atomic)} ${units.xel}`);
  return about && checkAddress(about).ok ? <MinerLink address={about} /> : about;
}

/** Against the settings before; the first ones whole. */
function SettingsChange({ index, after }: { index: number; after: PoolSettings }) {
  const earlier = useList(
    "/changes",
    { search: "settings_changed", before: index, limit: 5 },
    (page) => page.items.flatMap((row) => (row.settings ? [row.settings] : [])),
  );
  return (
    <Loaded query={earlier} skeleton={<RowsSkeleton rows={2} />}>
      {([before]) =>
        before ? <Difference before={before} after={after} /> : <Values settings={after} />
      }
    </Loaded>
  );
}
