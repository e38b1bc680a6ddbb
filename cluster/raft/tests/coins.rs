//! A second coin on a real node.

use raftpool_ledger::cluster::ProposeError;
use raftpool_ledger::coin::CoinCluster;
use raftpool_ledger::testing::{
    SAMPLE_COIN, add_coin, credit_shares, sample_coin, sample_coin_settings, sample_share,
};
use raftpool_ledger::{Cluster, Outcome, Rule};
use raftpool_testkit::assert_contains;

use crate::common::*;

#[tokio::test(flavor = "multi_thread")]
async fn coins_require_version_9_and_their_batches_with_equal_ids_stay_apart() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    init_ledger(&node).await;
    let second = CoinCluster::wrap(node.clone(), SAMPLE_COIN);
    let add = command(add_coin(sample_coin(), sample_coin_settings()));
    // The same id as `batch(1)`, and a share that is rejected.
    let shares = ["x", "y", ""].map(|miner| sample_share(miner, 10, 1_000_000));
    let other = command(credit_shares(1, shares.into()));

    node.finalize(Rule::Coins.version() - 1, "otto", "-").await.unwrap();
    let early = [node.propose(add.clone()).await, second.propose(other.clone()).await];
    for result in early {
        let Err(ProposeError::NotAccepted(reason)) = result else {
            panic!("{result:?}");
        };
        assert_contains(reason, "requires command version 9");
    }
    node.finalize(Rule::Coins.version(), "otto", "-").await.unwrap();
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
