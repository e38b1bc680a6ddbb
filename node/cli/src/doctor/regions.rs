//! Suggests a cap on the hashrate of mining-only nodes.

use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::finding::Finding;

use super::wallet_limit::round_up;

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
    let (value, basis) = match busiest_hashrate {
        0 => ("HASHRATE".to_owned(), "you expect of a region"),
        hashrate => (round_up(2 * hashrate).to_string(), "the busiest region reports"),
    };
    let command = coin.command(&format!("pool set {SETTING} {value}"));
    let advice = format!("on a voter, run {command}, for twice the H/s that {basis}");
    Finding::warning(&key, "not set, so a mining-only node can claim any amount of work", &advice)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_cap_is_suggested_at_twice_the_busiest_region() {
        let advice = |cap, hashrate| check_cap(&PoolCoin::default(), cap, hashrate).advice;
        assert!(advice(0, 61_700).unwrap().contains("pool set mining_only_hashrate_max 130000`"));
        assert!(advice(0, 0).unwrap().contains("HASHRATE"));
        assert_eq!(advice(1, 61_700), None);
    }
}
