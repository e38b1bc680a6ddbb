import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { type BlockProof, blockCreditQuery, blockProofQuery, type ProofPart } from "@/api/blocks";
import { useLinks } from "@/api/links";
import { useAllPages } from "@/api/paging";
import type { Block } from "@/api/types";
import { formatAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { blockPage as messages } from "@/lib/messages/block-page";
import { formatExactly, formatPercent } from "@/lib/number";
import { State } from "@/ui/badge";
import { Disclosure } from "@/ui/disclosure";
import { Breakdown } from "@/ui/figure-card";
import { Loaded, Panel } from "@/ui/panel";
import { AddressLink } from "@/ui/pool/address";
import { AddressSearch } from "@/ui/pool/address-search";
import { Amount } from "@/ui/pool/amount";
import { isVerified, rewardOf, type Split, shareOf } from "./split";

type Props = { block: Block; split: Split };

/** One miner's reward, recomputed in the browser. `children` appear once its height is known. */
export function OwnRow({
  block,
  split,
  address,
  onAddress,
  children,
}: Props & {
  address: string | undefined;
  onAddress: (address: string) => void;
  children: ReactNode;
}) {
  const { prefix } = useLinks();
  const query = useInfiniteQuery({
    ...blockProofQuery(block.hash, String(split.amount), address ?? ""),
    enabled: address !== undefined,
  });
  const isCredited = Boolean(block.is_handed_out && query.data?.pages[0]?.items.length);
  const credit = useQuery({
    ...blockCreditQuery(block.number, address ?? ""),
    enabled: isCredited,
  });
  const list = useInfiniteQuery(blockProofQuery(block.hash, String(split.amount)));
  const { items, isLoading } = useAllPages(list);
  const listed = items.find(({ miner }) => miner === address);
  // There is no verdict until every source has responded.
  const awaited = [query, list, ...(isCredited ? [credit] : [])].find(
    ({ data }) => data === undefined,
  );
  const isComplete = !awaited && !isLoading;
  const search = <AddressSearch prefix={prefix} check={{ ...messages.search, onAddress }} />;
  return (
    <>
      <Panel
        title={block.status === "settled" ? messages.own : messages.ownEstimate}
        actions={address && <AddressLink address={address} />}
        className="panel-primary"
      >
        {address === undefined ? (
          <>
            <p className="mb-3 text-muted">{messages.invitation}</p>
            {search}
          </>
        ) : (
          <Loaded
            query={{ ...(awaited ?? query), data: isComplete ? query.data : undefined }}
            skeleton={<span className="skeleton h-44 w-full" />}
          >
            {({ pages: [proof] }) => (
              <>
                {proof && (
                  <Verification {...{ block, split, proof, listed }} credited={credit.data} />
                )}
                <Disclosure title={messages.another}>{search}</Disclosure>
              </>
            )}
          </Loaded>
        )}
      </Panel>
      {(address === undefined || isComplete || awaited?.isFetched) && children}
    </>
  );
}

type Sources = {
  proof: BlockProof;
  /** The miner's row in the public split, which omits hidden miners. */
  listed: ProofPart | undefined;
  /** The amount in the miner's statement, once the block is credited. */
  credited: string | undefined;
};

function Verification({ block, split, proof, listed, credited }: Props & Sources) {
  const [part = listed] = proof.items;
  if (!part) return <p className="mb-2">{messages.absent}</p>;
  const total = BigInt(proof.weights_total);
  const computed = rewardOf(block, split, part, total);
  const reported = [
    ...(credited === undefined ? [] : [{ label: messages.credited, atomic: credited }]),
    ...(listed ? [{ label: messages.listed, atomic: listed.amount_atomic }] : []),
  ];
  const isMatch =
    isVerified(block, split, [part], total) &&
    reported.every(({ atomic }) => BigInt(atomic) === computed);
  const matchText = credited === undefined ? messages.matchText : messages.creditedText;
  const isSolo = block.scheme === "solo";
  const weights = [
    { label: messages.weight, value: formatExactly(part.weight) },
    { label: messages.total, value: formatExactly(proof.weights_total) },
  ];
  return (
    <>
      <p className="text-muted">
        <span className="figure text-[2.2rem] text-ink max-sm:text-[1.7rem]">
          {formatAmount(credited ?? part.amount_atomic)}
        </span>{" "}
        {coin.symbol}
      </p>
      <p role="status" className="mt-2 mb-1">
        <State tone={isMatch ? "good" : "bad"} className="mr-2 align-top">
          {isMatch ? messages.match : messages.mismatch}
        </State>{" "}
        {isMatch ? matchText : messages.mismatchText}
      </p>
      <Disclosure title={messages.calculation} isOpen={!isMatch}>
        <p className="mb-2 text-sm">{isSolo ? messages.soloFormula : messages.formula}</p>
        <div className="mb-2 [overflow-wrap:anywhere]">
          <Breakdown
            rows={[
              { label: messages.shared, value: <Amount atomic={split.shared} /> },
              ...(isSolo ? [] : weights),
              {
                label: messages.ownShare,
                value: formatPercent(shareOf(block, BigInt(part.weight), total), { digits: 2 }),
              },
              { label: messages.computed, value: <Amount atomic={computed} /> },
              ...reported.map(({ label, atomic }) => ({
                label,
                value: <Amount atomic={atomic} />,
              })),
            ]}
          />
        </div>
      </Disclosure>
    </>
  );
}
