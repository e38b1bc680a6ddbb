//! Checks that the hashrate of mining-only nodes has a cap.

use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::finding::Finding;

const SETTING: &str = "mining_only_hashrate_max";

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
    Some(check_cap(client.coin(), cap, busiest))
}

fn check_cap(coin: &PoolCoin, cap: u64, busiest_hashrate: u128) -> Finding {
    let key = coin.key(&format!("settings.{SETTING}"));
    if cap > 0 {
        let seen = format!("{cap} H/s; the busiest region reports {busiest_hashrate} H/s");
        return Finding::note(&key, seen);
    }
    // A young region's present hashrate says nothing about the next farm that joins it.
    let command = coin.command(&format!("pool set {SETTING} HASHRATE"));
    let advice = format!(
        "on a voter, run {command} with the highest cap whose loss you can bear, so that a large \
         new farm fits; `raftpool help second-region` has the formula"
    );
    Finding::warning(&key, "not set, so a mining-only node can claim any amount of work", &advice)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advice_on_a_missing_cap_does_not_follow_the_present_hashrate() {
        let advice = |cap, hashrate| check_cap(&PoolCoin::default(), cap, hashrate).advice;
        assert!(advice(0, 61_700).unwrap().contains("pool set mining_only_hashrate_max HASHRATE`"));
        assert_eq!(advice(0, 0), advice(0, 61_700));
        assert_eq!(advice(1, 61_700), None);
    }
}
