//! `raftpool worker`

use std::collections::BTreeSet;

use clap::{Args, Subcommand};
use raftpool_api::paths;
use raftpool_api::workers::admin_types::PoolWorker;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::terminal::formatting::{date_time, sanitize};

use crate::arguments::ConfigArgs;
use crate::contract::{Listing, Report};
use crate::wording::hashrate;

/// List the miners' workers
#[derive(Debug, Subcommand)]
pub(crate) enum WorkerCommand {
    /// List workers with their hashrate, node and mining program
    ///
    /// The workers are ordered by address and name, and one without a node is not connected. The
    /// JSON also has their IP addresses.
    List(ListArgs),
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The miner's address; defaults to every address that has mined
    #[arg(value_parser = crate::arguments::address)]
    address: Option<String>,
}

pub(super) async fn execute(
    WorkerCommand::List(args): &WorkerCommand,
    option: &CoinOption,
) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let (mut listing, mut unavailable) = (Listing::begin(), BTreeSet::new());
    let mut next_page = Some(match &args.address {
        Some(address) => paths::WORKERS.with("address", address),
        None => paths::WORKERS,
    });
    while let Some(request) = next_page {
        let page = client.get(request).await?.value;
        for id in page.unavailable_node_ids {
            if unavailable.insert(id) {
                eprintln!("warning: node {id} has not reported all its connections");
            }
        }
        let workers = &page.workers.items;
        let is_read = listing.page(workers, |is_first| describe(workers, is_first, client.coin()));
        let after = page.workers.next_after.filter(|_| is_read);
        next_page = after.map(|after| paths::WORKERS.with("after", after));
    }
    Ok(listing.finish("no workers").with_field("unavailable_node_ids", unavailable))
}

/// Prints each address above its workers, because it would fill most of a row.
fn describe(workers: &[PoolWorker], is_first: bool, coin: &PoolCoin) -> String {
    let line = |[name, hashrate, last_share, nodes, programs]: [&str; 5]| {
        format!("  {name:<16}  {hashrate:>11}  {last_share:<20}  {nodes:<4}  {programs}\n")
    };
    let distinct = |values: BTreeSet<String>| {
        if values.is_empty() { "-".to_owned() } else { Vec::from_iter(values).join(",") }
    };
    let mut text = String::new();
    if is_first {
        text = coin.heading() + &line(["WORKER", "HASHRATE", "LAST SHARE", "NODE", "PROGRAM"]);
    }
    for of_miner in workers.chunk_by(|one, other| one.address == other.address) {
        text += &(sanitize(&of_miner[0].address) + "\n");
        for worker in of_miner {
            let nodes = worker.sources.iter().map(|source| source.node_id.to_string());
            let programs = worker.sources.iter().filter_map(|source| source.user_agent.clone());
            text += &line([
                &sanitize(&worker.name),
                &hashrate(worker.hashrate),
                &worker.last_share_at_ms.map_or_else(|| "-".to_owned(), date_time),
                &distinct(nodes.collect()),
                // In backticks, a miner's text would pass for a command that the pool suggests.
                &sanitize(&distinct(programs.collect())).replace('`', "'"),
            ]);
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn workers_are_grouped_by_address_and_cannot_control_the_terminal() {
        let source = |id: u64| json!({"node_id": id, "ip": "::1", "connections": 1, "user_agent": "\u{1b}[2J`x`"});
        let workers: Vec<PoolWorker> = serde_json::from_value(json!([
            {"address": "xel:a", "name": "rig", "hashrate": 1_500, "last_share_at_ms": 60_000,
             "sources": [source(1), source(3)]},
            {"address": "xel:a", "name": "shed", "hashrate": 0, "sources": []},
            {"address": "xel:b", "name": "***4~1", "hashrate": 7, "sources": []},
        ]))
        .unwrap();
        assert_eq!(
            Vec::from_iter(describe(&workers, true, &PoolCoin::default()).lines()),
            [
                "  WORKER               HASHRATE  LAST SHARE            NODE  PROGRAM",
                "xel:a",
                "  rig                 1.50 kH/s  1970-01-01 00:01 UTC  1,3    [2J'x'",
                "  shed                    0 H/s  -                     -     -",
                "xel:b",
                "  ***4~1                  7 H/s  -                     -     -",
            ]
        );
    }
}
