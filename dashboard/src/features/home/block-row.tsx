import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { useClosure } from "@/api/coins";
import { recentBlocksQuery } from "@/api/queries";
import type { Block, Pool } from "@/api/types";
import { formatShortAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { expectedBlockTime } from "@/lib/earnings";
import { blocks, home } from "@/lib/messages";
import { formatCount, formatPercent, toNumber } from "@/lib/number";
import { formatRoughly } from "@/lib/time";
import { cx } from "@/ui/cx";
import { Loaded } from "@/ui/panel";
import { BlockLink } from "@/ui/pool/block-link";
import { type ChainTop, heightsPassed } from "@/ui/pool/maturity";
import { When } from "@/ui/when";
import { useTrouble } from "@/widgets/pool-trouble";

const TILE =
  "relative flex h-28 flex-col items-center justify-center overflow-hidden rounded-[10px] border text-center text-[0.82rem]";
const LOOKS = {
  maturing: "border-accent bg-surface",
  settled: "border-line bg-surface",
  orphaned: "border-bad bg-bad-soft text-bad",
};

/** The current round, then the newest blocks, each with a bar that grows as it is confirmed. */
export function BlockRow({ pool }: { pool: Pool | undefined }) {
  const recent = useQuery(recentBlocksQuery);
  const closure = useClosure();
  if (closure && recent.data?.items.length === 0) return null;
  return (
    <section aria-label={home.blocks}>
      <div className="flex items-baseline justify-between">
        <h2 className="font-semibold">{home.blocks}</h2>
        <Link to="/blocks" className="link text-sm">
          {blocks.all}
        </Link>
      </div>
      <Loaded query={recent} skeleton={<span className="skeleton mt-2 mb-1 h-28 w-full" />}>
        {({ items }) => (
          <ol className="-mx-1 grid auto-cols-[minmax(7.6rem,calc((100%-7*0.6rem)/8))] grid-flow-col gap-[0.6rem] overflow-x-auto px-1 pt-2 pb-1 [scrollbar-width:none]">
            {!closure && <Round pool={pool} />}
            {items.map((block) => (
              <li key={block.hash}>
                <Tile block={block} top={pool?.node} />
              </li>
            ))}
          </ol>
        )}
      </Loaded>
    </section>
  );
}

function Round({ pool }: { pool: Pool | undefined }) {
  const difficulty = toNumber(pool?.node.template?.network_difficulty);
  const { interruption } = useTrouble();
  const wait_ms = expectedBlockTime(pool?.hashrate ?? null, difficulty);
  return (
    <li className={cx(TILE, "border-dashed border-line-strong text-muted")}>
      <span className="figure mb-1 text-[1.1rem] text-ink">{home.round.next}</span>
      <span>{home.round.effort(formatPercent(pool?.round_effort, { digits: 0 }))}</span>
      <span className="min-h-lh">
        {!interruption && Number.isFinite(wait_ms) && home.round.expected(formatRoughly(wait_ms))}
      </span>
    </li>
  );
}

function Tile({ block, top }: { block: Block; top: ChainTop | undefined }) {
  const passed = block.status === "maturing" ? heightsPassed(block.height, top) : null;
  return (
    <BlockLink
      hash={block.hash}
      height={block.height}
      className={cx(TILE, LOOKS[block.status], "hover:opacity-90")}
    >
      {passed !== null && top && (
        <span
          className="absolute bottom-0 left-0 h-1.5 bg-accent transition-[width] duration-700"
          style={{ width: `${(passed / top.stability_heights) * 100}%` }}
        />
      )}
      <span className="figure mb-1 text-[1.1rem]">{formatCount(block.height)}</span>
      <span className="font-semibold">
        {block.status === "orphaned"
          ? blocks.states.orphaned
          : `${formatShortAmount(block.amount_atomic ?? block.expected_atomic)} ${coin.symbol}`}
      </span>
      <span>{home.round.effort(formatPercent(block.effort, { digits: 0 }))}</span>
      {block.status === "maturing" ? (
        <span>
          {blocks.states[block.status]}
          {passed !== null && top && ` ${blocks.passed(passed, top.stability_heights)}`}
        </span>
      ) : (
        <When at_ms={block.found_at_ms} />
      )}
    </BlockLink>
  );
}
