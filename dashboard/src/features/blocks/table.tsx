import type { Block } from "@/api/types";
import { blocks, schemes } from "@/lib/messages";
import { formatPercent, toNumber } from "@/lib/number";
import { State } from "@/ui/badge";
import { cx } from "@/ui/cx";
import { Hint } from "@/ui/hint";
import { AddressLink } from "@/ui/pool/address";
import { Amount } from "@/ui/pool/amount";
import { BlockLink } from "@/ui/pool/block-link";
import { Hash } from "@/ui/pool/hash";
import { type ChainTop, Maturity } from "@/ui/pool/maturity";
import { TableHead } from "@/ui/table-head";
import { Moment } from "@/ui/when";

/** Found blocks, newest first. A phone leaves the details to each block's page. */
export function BlocksTable({
  items,
  top,
  explorer,
}: {
  items: readonly Block[];
  top: ChainTop | undefined;
  explorer: (hash: string) => string | null;
}) {
  const { columns } = blocks;
  return (
    <div className="overflow-x-auto">
      <table className="table table-brief">
        <TableHead
          columns={[
            { name: columns.height },
            { name: columns.hash },
            { name: columns.finder },
            { name: columns.scheme },
            { name: columns.effort, isNumber: true },
            { name: columns.reward, isNumber: true },
            { name: columns.state },
            { name: columns.found, isNumber: true },
          ]}
        />
        <tbody>
          {items.map((block) => (
            <tr key={block.hash}>
              <td>
                <BlockLink hash={block.hash} height={block.height} />
              </td>
              <td data-detail>
                <Hash hash={block.hash} url={explorer(block.hash)} kind="block" />
              </td>
              <td data-detail>
                <Finder block={block} />
              </td>
              <td data-detail>{schemes.names[block.scheme] ?? block.scheme}</td>
              <td data-detail data-align="right">
                <Effort effort={block.effort} />
              </td>
              <td data-align="right">
                <Reward block={block} />
              </td>
              <td className="sm:w-44">
                <BlockState block={block} top={top} />
              </td>
              <td data-align="right" className="text-muted *:text-right">
                <Moment at_ms={block.found_at_ms} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function BlockState({ block, top }: { block: Block; top: ChainTop | undefined }) {
  if (block.status === "maturing") return <Maturity height={block.height} top={top} />;
  if (block.status === "settled") return <State tone="good">{blocks.states.settled}</State>;
  return (
    <State tone="bad">
      <span title={block.orphan_reason ?? undefined}>{blocks.states.orphaned}</span>
    </State>
  );
}

export function Finder({ block }: { block: Block }) {
  if (block.is_finder_hidden) {
    return (
      <span className="inline-flex items-center gap-1 text-muted">
        {blocks.hidden} <Hint name={blocks.hidden}>{blocks.hiddenHint}</Hint>
      </span>
    );
  }
  if (!block.miner) return <span className="text-muted">{blocks.anonymous}</span>;
  return (
    <span className="inline-flex min-w-0 items-baseline gap-x-1.5 whitespace-nowrap">
      <AddressLink address={block.miner} />
      {block.worker && (
        <span translate="no" className="text-[0.83rem] text-muted">
          {block.worker}
        </span>
      )}
    </span>
  );
}

/** Unadjusted effort: 100 % is the mean, and about a third of all rounds take more. */
export function Effort({ effort }: { effort: string | null | undefined }) {
  const value = toNumber(effort);
  if (value === null) return <>–</>;
  return (
    <span className={cx(value > 3 && "text-warn")}>{formatPercent(value, { digits: 0 })}</span>
  );
}

function Reward({ block }: { block: Block }) {
  if (block.amount_atomic !== null) return <Amount atomic={block.amount_atomic} />;
  if (block.status === "orphaned" || block.expected_atomic === null) return <>–</>;
  return (
    <span className="whitespace-nowrap text-muted" title={blocks.expected}>
      ≈ <Amount atomic={block.expected_atomic} />
    </span>
  );
}
