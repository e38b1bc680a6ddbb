import { useQuery } from "@tanstack/react-query";
import { useClosure } from "@/api/coins";
import { networkQuery, poolQuery } from "@/api/queries";
import type { Network, Pool } from "@/api/types";
import { formatShortAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { dailyEarnings, exceedsNetwork, expectedBlockTime, isPaidPerShare } from "@/lib/earnings";
import { currentPrice, formatFiat, formatPrice } from "@/lib/fiat";
import { calculator, miner, schemes } from "@/lib/messages";
import { formatScaled } from "@/lib/number";
import { formatRoughly } from "@/lib/time";
import { Banner } from "@/ui/banner";
import { FigureCard } from "@/ui/figure-card";
import { PageTitle } from "@/ui/page-title";
import { Empty, Loaded, Panel } from "@/ui/panel";
import { Fiat } from "@/ui/pool/fiat";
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
  const { hashrate, powerCost } = inputs;
  const offered = pool.settings?.schemes ?? [];
  const estimates = offered
    .toSorted((one, other) => Number(other.is_default) - Number(one.is_default))
    .flatMap((scheme) => {
      const daily = hashrate === null ? null : dailyEarnings(hashrate, network, scheme);
      return daily === null ? [] : [{ ...scheme, daily }];
    });
  const [first] = estimates;
  return (
    <div className="grid items-start gap-5 max-sm:gap-4 lg:grid-cols-[1fr_1.9fr]">
      <Panel>
        <CalculatorForm inputs={inputs} currency={price?.currency} />
      </Panel>
      {hashrate === null || !first ? (
        <Panel>
          {/* The field says what is wrong with its text. */}
          <Empty title={hashrate === null ? calculator.noHashrate : calculator.noReward} />
        </Panel>
      ) : (
        <div className="flex min-w-0 flex-col gap-4">
          {exceedsNetwork(hashrate, network) && (
            <Banner tone="warn">{calculator.exceedsNetwork}</Banner>
          )}
          <FigureCard
            isPrimary
            label={`${calculator.daily} · ${schemes.names[first.name] ?? first.name}`}
            value={formatShortAmount(first.daily)}
            unit={coin.symbol}
            note={price ? <Fiat atomic={first.daily} price={price} /> : undefined}
          />
          <EarningsTable estimates={estimates} powerCost={powerCost} price={price} />
          <div className="flex flex-col gap-2 text-sm text-muted">
            {estimates.map(({ name }) => (
              <SchemeNote key={name} {...{ name, hashrate, pool, network }} />
            ))}
            <p>
              {calculator.assumes(formatScaled(network.difficulty))}{" "}
              {price && calculator.coinPrice(formatPrice(price))}{" "}
              {price &&
                powerCost !== null &&
                calculator.powerCost(formatFiat(powerCost, price.currency))}
            </p>
          </div>
        </div>
      )}
    </div>
  );
}

/** The averages of the schemes differ only by their fees, so this says how long the wait for pay is. */
function SchemeNote({
  name,
  hashrate,
  pool,
  network,
}: {
  name: string;
  hashrate: number;
  pool: Pool;
  network: Network;
}) {
  const others = name === "solo" ? 0 : pool.pplns_hashrate;
  const block_ms = expectedBlockTime(hashrate + others, Number(network.difficulty));
  const awaitsBlocks =
    !exceedsNetwork(hashrate, network) && !isPaidPerShare(name) && Number.isFinite(block_ms);
  return (
    <p>
      <b className="block font-medium text-ink">{schemes.names[name] ?? name}</b>
      {name === "solo" ? calculator.solo : schemes.about[name]}{" "}
      {awaitsBlocks && miner.unpaid.block.average(formatRoughly(block_ms))}
    </p>
  );
}
