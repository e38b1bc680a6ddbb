//! `raftpool block list`

use std::num::NonZeroUsize;

use clap::Args;
use raftpool_api::blocks::types::Block;
use raftpool_api::dto::enums::BlockState;
use raftpool_api::paths;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::terminal::formatting::{date_time, sanitize};

use crate::arguments::ConfigArgs;
use crate::contract::{Listing, Report};
use crate::period::Period;

const PAGE_SIZE: u8 = 100;

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    node: ConfigArgs,
    #[command(flatten)]
    period: Period,
    /// Maximum number of blocks; defaults to all
    #[arg(long, value_name = "NUMBER")]
    limit: Option<NonZeroUsize>,
}

pub(super) async fn execute(args: &ListArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let period = args.period.range_ms()?;
    let limit = args.limit.map_or(usize::MAX, NonZeroUsize::get);
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let (mut listing, mut next_before) = (Listing::begin(), Some(u64::MAX));
    while let Some(before) = next_before {
        let request = paths::BLOCKS.with("limit", PAGE_SIZE).with("before", before);
        let mut page = client.get(request).await?.value;
        // Blocks are numbered in the order of their times.
        let is_over = page.items.last().is_some_and(|block| block.found_at_ms < period.start);
        page.items.retain(|block| period.contains(&block.found_at_ms));
        page.items.truncate(limit - listing.count());
        let text = |is_first| describe(&page.items, is_first, client.coin());
        let is_read = listing.page(&page.items, text);
        next_before = page.next_before.filter(|_| is_read && !is_over && listing.count() < limit);
    }
    Ok(listing.finish("no blocks"))
}

fn describe(blocks: &[Block], is_first: bool, coin: &PoolCoin) -> String {
    let line = |[height, found, status, reward, finder]: [&str; 5]| {
        format!("{height:<8}  {found:<20}  {status:<8}  {reward:>19}  {finder}\n")
    };
    let mut text = String::new();
    if is_first {
        text = coin.heading() + &line(["HEIGHT", "FOUND", "STATUS", "REWARD", "FINDER"]);
    }
    for block in blocks {
        let expected = block.expected_atomic.filter(|_| block.status == BlockState::Maturing);
        let reward = match (block.amount_atomic, expected) {
            (Some(paid), _) => coin.amount(paid),
            (None, Some(expected)) => format!("~{}", coin.amount(expected)),
            (None, None) => "-".into(),
        };
        let finder = match (&block.miner, &block.worker) {
            (Some(miner), Some(worker)) => sanitize(&format!("{miner}.{worker}")),
            _ => "unknown".into(),
        };
        let (height, found) = (block.height.to_string(), date_time(block.found_at_ms));
        text += &line([&height, &found, block.status.as_str(), &reward, &finder]);
    }
    text
}
