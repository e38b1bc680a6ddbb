//! `raftpool miner list`

use std::num::NonZeroUsize;

use anyhow::{Context, ensure};
use clap::Args;
use raftpool_api::miners::admin_types::LargestMiner;
use raftpool_api::paths;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::terminal::formatting::sanitize;

use crate::arguments::ConfigArgs;
use crate::contract::{Listing, Report};
use crate::wording::hashrate;

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Maximum number of miners; defaults to all
    #[arg(long, value_name = "NUMBER")]
    limit: Option<NonZeroUsize>,
}

pub(super) async fn execute(args: &ListArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let limit = args.limit.map_or(usize::MAX, NonZeroUsize::get);
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let (mut listing, mut is_enough) = (Listing::begin(), false);
    let mut print = |line: &str| -> anyhow::Result<()> {
        let miner = serde_json::from_str(line).context("cannot parse the node's response")?;
        let miners: [LargestMiner; 1] = [miner];
        let text = |is_first| describe(&miners[0], is_first, client.coin());
        is_enough = !listing.page(&miners, text) || listing.count() == limit;
        // Only an error ends the response early.
        ensure!(!is_enough);
        Ok(())
    };
    let printed = client.get_lines(&paths::RANKING, &mut print).await;
    if !is_enough {
        printed?;
    }
    Ok(listing.finish("no miners"))
}

fn describe(miner: &LargestMiner, is_first: bool, coin: &PoolCoin) -> String {
    let line = |[hashrate, workers, balance, address]: [&str; 4]| {
        format!("{hashrate:>11}  {workers:>7}  {balance:>20}  {address}\n")
    };
    let row = line([
        &hashrate(miner.hashrate),
        &miner.workers.to_string(),
        &coin.amount(miner.balance_atomic),
        &sanitize(&miner.address),
    ]);
    if is_first {
        return coin.heading() + &line(["HASHRATE", "WORKERS", "BALANCE", "ADDRESS"]) + &row;
    }
    row
}
