import { useQuery } from "@tanstack/react-query";
import { useClosure } from "@/api/coins";
import { networkQuery, poolQuery } from "@/api/queries";
import type { Network, Pool } from "@/api/types";
import { dailyEarnings, exceedsNetwork, expectedBlockTime, isPaidPerShare } from "@/lib/earnings";
import { currentPrice, formatPrice } from "@/lib/fiat";
import { calculator, miner } from "@/lib/messages";
import { formatBasisPoints, formatScaled } from "@/lib/number";
import { formatRoughly } from "@/lib/time";
import { Banner } from "@/ui/banner";
import { PageTitle } from "@/ui/page-title";
import { Empty, Loaded, Panel } from "@/ui/panel";
import { useNow } from "@/ui/when";
import { PoolTrouble } from "@/widgets/pool-trouble";
import { EarningsTable } from "./earnings-table";
import { CalculatorForm } from "./form";
import { useInputs } from "./inputs";

export default function CalculatorPage() {
  const pool = useQuery(poolQuery);
  const network = useQuery(networkQuery);
  const skeleton = <span className="skeleton h-96 w-full rounded-[10px]" />;
  if (useClosure()) {
    return (
      <div className="flex flex-col gap-5 max-sm:gap-4">
        <PageTitle title={calculator.title} />
        <PoolTrouble />
      </div>
    );
  }
  return (
    <div className="flex flex-col gap-5 max-sm:gap-4">
      <PageTitle title={calculator.title} intro={calculator.intro} />
      <Loaded query={pool} skeleton={skeleton}>
        {(data) => (
          <Loaded query={network} skeleton={skeleton}>
            {(chain) => <Calculator pool={data} network={chain} />}
          </Loaded>
        )}
      </Loaded>
    </div>
  );
}

function Calculator({ pool, network }: { pool: Pool; network: Network }) {
  const inputs = useInputs(pool, network);
  const price = currentPrice(pool.price, useNow());
  const { hashrate, fee, fields } = inputs;
  const scheme = { name: fields.scheme, fee_bps: fee };
  const daily = hashrate === null ? null : dailyEarnings(hashrate, network, scheme);
  const isTooLarge = exceedsNetwork(hashrate ?? 0, network);
  const others = fields.scheme === "solo" ? 0 : pool.pplns_hashrate;
  const block_ms = expectedBlockTime((hashrate ?? 0) + others, Number(network.difficulty));
  const awaitsBlocks = !isTooLarge && !isPaidPerShare(fields.scheme) && Number.isFinite(block_ms);
  return (
    <div className="grid items-start gap-5 max-sm:gap-4 lg:grid-cols-[1fr_1.9fr]">
      <Panel>
        <CalculatorForm inputs={inputs} currency={price?.currency} />
      </Panel>
      {daily === null ? (
        <Panel>
          <Empty title={hashrate === null ? calculator.badNumber : calculator.noReward} />
        </Panel>
      ) : (
        <div className="flex min-w-0 flex-col gap-4">
          {isTooLarge && <Banner tone="warn">{calculator.exceedsNetwork}</Banner>}
          <EarningsTable daily={daily} powerCost={inputs.powerCost} price={price} />
          <p className="text-sm text-muted">
            {fields.scheme === "solo" && calculator.solo}{" "}
            {awaitsBlocks && miner.unpaid.block.average(formatRoughly(block_ms))}{" "}
            {calculator.assumes(formatScaled(network.difficulty), formatBasisPoints(fee))}{" "}
            {price && calculator.coinPrice(formatPrice(price))}
          </p>
        </div>
      )}
    </div>
  );
}
