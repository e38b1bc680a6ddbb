//! A second coin on a real node.

use raftpool_ledger::coin::CoinCluster;
use raftpool_ledger::testing::{
    SAMPLE_COIN, add_coin, credit_shares, sample_coin, sample_coin_settings, sample_share,
};
use raftpool_ledger::{COMMAND_VERSION, Cluster, Outcome};

use crate::common::*;

#[tokio::test(flavor = "multi_thread")]
async fn batches_of_two_coins_with_equal_ids_stay_apart() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    init_ledger(&node).await;
    let second = CoinCluster::wrap(node.clone(), SAMPLE_COIN);
    let add = command(add_coin(sample_coin(), sample_coin_settings()));
    // The same id as `batch(1)`, and a share that is rejected.
    let shares = ["x", "y", ""].map(|miner| sample_share(miner, 10, 1_000_000));
    let other = command(credit_shares(1, shares.into()));

    node.finalize(COMMAND_VERSION, "otto", "-").await.unwrap();
    assert_eq!(node.propose(add).await.unwrap().outcome, Outcome::Done);

    // Guarantee P2: each batch is credited once, and a retry returns the outcome for its own coin.
    for _ in 0..2 {
        assert_one_credited(&credit(&node, 1).await.unwrap());
        let outcome = second.propose(other.clone()).await.unwrap().outcome;
        let is_own = matches!(outcome, Outcome::SharesCredited { credited: 2, .. });
        assert!(is_own, "{outcome:?}");
    }
    assert_eq!(summary(&node).1, 1);
    node.shutdown().await;
}
