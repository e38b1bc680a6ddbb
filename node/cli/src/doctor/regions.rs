//! Shows the cap on the hashrate of mining-only nodes.

use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::finding::Finding;

/// A pool without mining-only nodes has no finding, nor has a node that does not respond.
pub(super) async fn examine(client: &AdminClient) -> Vec<Finding> {
    let mut findings = Vec::new();
    for coin in client.coins().await.unwrap_or_default() {
        findings.extend(examine_coin(&client.for_coin(coin)).await);
    }
    findings
}

async fn examine_coin(client: &AdminClient) -> Option<Finding> {
    let status = client.get(paths::CLUSTER).await.ok()?;
    let regions = status.nodes.iter().filter(|node| node.is_mining_only);
    let busiest = regions.map(|node| node.hashrate.map_or(0, |hashrate| hashrate.0)).max()?;
    let cap = client.settings().await.ok()?.mining_only_hashrate_max;
    Some(describe_cap(client.coin(), cap, busiest))
}

fn describe_cap(coin: &PoolCoin, cap: u64, busiest_hashrate: u128) -> Finding {
    let cap = match cap {
        0 => "a quarter of the network's hashrate plus twice the pool's".to_owned(),
        cap => format!("{cap} H/s"),
    };
    let seen = format!("{cap}; the busiest region reports {busiest_hashrate} H/s");
    Finding::note(&coin.key("settings.mining_only_hashrate_max"), seen)
}
