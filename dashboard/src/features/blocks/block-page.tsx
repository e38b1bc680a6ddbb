import { useQuery } from "@tanstack/react-query";
import { getRouteApi, Link } from "@tanstack/react-router";
import { isMissing } from "@/api/client";
import { useLastError } from "@/api/last-error";
import { useLinks } from "@/api/links";
import { blockQuery, poolQuery } from "@/api/queries";
import type { Block } from "@/api/types";
import { checkAddress } from "@/lib/address";
import { isPaidPerShare } from "@/lib/earnings";
import { blocks, schemes } from "@/lib/messages";
import { blockPage as messages } from "@/lib/messages/block-page";
import { formatBasisPoints, formatCount } from "@/lib/number";
import { useOwnAddress } from "@/lib/own-address";
import { Breakdown } from "@/ui/figure-card";
import { PageTitle } from "@/ui/page-title";
import { Empty, Loaded, Panel } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { Hash } from "@/ui/pool/hash";
import { Moment } from "@/ui/when";
import { OwnRow } from "./own-row";
import { type Split, splitOf } from "./split";
import { SplitPanel } from "./split-panel";
import { BlockState, Effort, Finder } from "./table";

const route = getRouteApi("/blocks/$hash");
const HASH = /^[0-9a-f]{64}$/i;

export default function BlockPage() {
  const { hash } = route.useParams();
  const isHash = HASH.test(hash);
  const query = useQuery({ ...blockQuery(hash), enabled: isHash });
  const error = useLastError(query);
  const unknown = !isHash || isMissing(error);
  return (
    <div className="flex flex-col gap-5 max-sm:gap-4">
      <PageTitle
        title={query.data ? messages.title(formatCount(query.data.height)) : messages.block}
      >
        <Link to="/blocks" activeOptions={{ exact: true }} className="link text-sm">
          {blocks.all}
        </Link>
      </PageTitle>
      {unknown ? (
        <Empty title={messages.unknown} />
      ) : (
        <Loaded query={query} skeleton={<span className="skeleton h-96 w-full" />}>
          {(block) => <Details block={block} />}
        </Loaded>
      )}
    </div>
  );
}

function Details({ block }: { block: Block }) {
  const own = useOwnAddress();
  const check = checkAddress(route.useSearch().miner ?? own ?? "");
  const address = check.ok ? check.address : undefined;
  const navigate = route.useNavigate();
  const split = splitOf(block);
  const isShared = split !== null && !isPaidPerShare(block.scheme);
  return (
    <div className="grid items-start gap-5 max-sm:gap-4 lg:grid-cols-[1.7fr_1fr]">
      <div className="flex min-w-0 flex-col gap-5 max-sm:gap-4">
        {isShared ? (
          <OwnRow
            {...{ block, split, address }}
            onAddress={(miner) => navigate({ search: { miner }, replace: true })}
          >
            <SplitPanel {...{ block, split, own }} />
          </OwnRow>
        ) : (
          <Panel>{whyUnshared(block)}</Panel>
        )}
      </div>
      <DetailList block={block} split={split} />
    </div>
  );
}

function whyUnshared(block: Block): string {
  if (block.status === "orphaned") return messages.orphaned;
  return isPaidPerShare(block.scheme) ? messages.perShare : messages.noEstimate;
}

function DetailList({ block, split }: { block: Block; split: Split | null }) {
  const top = useQuery(poolQuery).data?.node;
  const explorer = useLinks().block(block.hash);
  const { columns } = blocks;
  const amounts = split && [
    [block.status === "settled" ? columns.reward : messages.estimated, split.amount] as const,
    ...(isPaidPerShare(block.scheme)
      ? [[messages.reserve, split.reserve] as const]
      : [
          [messages.fee(formatBasisPoints(block.fee_bps)), split.fee] as const,
          [messages.shared, split.shared] as const,
        ]),
  ];
  return (
    <Panel
      title={messages.details}
      actions={<BlockState block={block} top={top} />}
      className="max-lg:-order-1"
    >
      {amounts && (
        <div className="mb-3 border-b border-line pb-3">
          <Breakdown
            rows={amounts.map(([label, atomic]) => ({ label, value: <Amount atomic={atomic} /> }))}
          />
        </div>
      )}
      <Breakdown
        rows={[
          { label: columns.found, value: <Moment at_ms={block.found_at_ms} /> },
          { label: columns.finder, value: <Finder block={block} /> },
          { label: columns.scheme, value: schemes.names[block.scheme] ?? block.scheme },
          { label: columns.effort, value: <Effort effort={block.effort} /> },
          { label: columns.hash, value: <Hash hash={block.hash} url={explorer} kind="block" /> },
        ]}
      />
    </Panel>
  );
}
