//! Shows the cap on the hashrate of mining-only nodes.

use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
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
    let hashrates = |is_mining_only| {
        let nodes = status.nodes.iter().filter(move |node| node.is_mining_only == is_mining_only);
        nodes.map(|node| node.hashrate.map_or(0, |hashrate| hashrate.0))
    };
    let (busiest, trusted) = (hashrates(true).max()?, hashrates(false).sum::<u128>());
    let key = client.coin().key("settings.mining_only_hashrate_max");
    let setting = client.settings().await.ok()?.mining_only_hashrate_max;
    let cap = match setting {
        0 => format!("the hashrate of the trusted nodes, now {trusted} H/s"),
        cap => format!("{cap} H/s"),
    };
    let seen = format!("{cap}; the busiest region reports {busiest} H/s");
    if setting == 0 && busiest > trusted {
        let advice = "if that lasts, the region releases its miners: run `raftpool pool set \
                      mining_only_hashrate_max HASHRATE`";
        return Some(Finding::warning(&key, seen, advice));
    }
    Some(Finding::note(&key, seen))
}
