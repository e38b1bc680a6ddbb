import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";
import { useClosure } from "@/api/coins";
import { useLinks } from "@/api/links";
import { type BlockFilter, blocksQuery, poolQuery } from "@/api/queries";
import { adapter } from "@/lib/coin";
import { expectedBlockTime } from "@/lib/earnings";
import { blocks } from "@/lib/messages";
import { formatPercent, toNumber } from "@/lib/number";
import { formatRoughly } from "@/lib/time";
import { LoadMore } from "@/ui/load-more";
import { PageTitle } from "@/ui/page-title";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { Segmented } from "@/ui/segmented";
import { LatePanel } from "./late-panel";
import { Luck } from "./luck";
import { BlocksTable } from "./table";

const route = getRouteApi("/blocks");
const FILTERS = ["all", "maturing", "settled", "orphaned"] as const;

export default function BlocksPage() {
  const { state = "all" } = route.useSearch();
  const navigate = route.useNavigate();
  const list = useInfiniteQuery(blocksQuery(state));
  const setState = (next: BlockFilter) =>
    navigate({ search: next === "all" ? {} : { state: next }, replace: true, resetScroll: false });
  return (
    <div className="flex flex-col gap-5 max-sm:gap-4">
      <PageTitle title={blocks.title} intro={blocks.intro}>
        <Luck />
      </PageTitle>
      <Panel
        flush
        title={blocks.all}
        actions={
          <Segmented
            label={blocks.filter}
            value={state}
            options={FILTERS.map((filter) => [filter, blocks.filters[filter]] as const)}
            onChange={setState}
          />
        }
      >
        <BlockList filter={state} />
      </Panel>
      {/* Rendered only after the list above has loaded, to avoid a layout shift. */}
      {!list.isPending && adapter.words.late && <LatePanel note={adapter.words.late.blocks} />}
    </div>
  );
}

function BlockList({ filter }: { filter: BlockFilter }) {
  const pool = useQuery(poolQuery);
  const query = useInfiniteQuery(blocksQuery(filter));
  const links = useLinks();
  return (
    <Loaded query={query} skeleton={<RowsSkeleton rows={8} cells={2} />}>
      {({ pages }) => {
        const items = pages.flatMap((page) => page.items);
        if (items.length === 0) return <NoBlocks filter={filter} />;
        return (
          <>
            <BlocksTable items={items} top={pool.data?.node} explorer={links.block} />
            <LoadMore query={query} />
          </>
        );
      }}
    </Loaded>
  );
}

function NoBlocks({ filter }: { filter: BlockFilter }) {
  const { data: pool } = useQuery(poolQuery);
  const closure = useClosure();
  if (filter !== "all" && (pool?.totals.blocks ?? 0) > 0)
    return <Empty title={blocks.empty.filtered} />;
  if (closure) return <Empty title={blocks.empty.title} />;
  const difficulty = toNumber(pool?.node.template?.network_difficulty);
  const wait_ms = expectedBlockTime(pool?.hashrate ?? null, difficulty);
  return (
    <Empty title={blocks.empty.title}>
      {Number.isFinite(wait_ms)
        ? blocks.empty.effort(formatPercent(pool?.round_effort), formatRoughly(wait_ms))
        : blocks.empty.idle}
    </Empty>
  );
}
