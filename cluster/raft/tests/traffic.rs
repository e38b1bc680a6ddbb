//! The bytes that nodes exchange, in simulated time.

use std::time::Duration;

use prost::Message;
use raftpool_ledger::Cluster;
use raftpool_ledger::testing::{credit_shares, sample_share};

use crate::common::cluster::Nodes;
use crate::common::network::Network;
use crate::common::{command, summary};

#[tokio::test(start_paused = true)]
async fn address_of_an_earlier_batch_is_not_sent_again() {
    let network = Network::new(Duration::from_millis(2));
    let mut nodes = Nodes::form_on(&network, &[1, 2, 3], |_| {}).await;
    let follower = nodes.get(nodes.follower().await);
    let share = |miner: u8| sample_share(&blake3::hash(&[miner]).to_hex(), 10, 1_000_000);
    follower.propose(command(credit_shares(1, (0..=255).map(share).collect()))).await.unwrap();
    nodes.assert_converged().await;
    network.take_delivered_bytes();

    let batch = command(credit_shares(2, (0..=255).rev().map(share).collect()));
    follower.propose(batch.clone()).await.unwrap();
    nodes.assert_converged().await;
    assert_eq!(summary(&follower).1, 512);
    // The batch has crossed three links.
    let bytes = network.take_delivered_bytes();
    assert!(bytes < batch.encoded_len() / 2, "{bytes} for {}", batch.encoded_len());
    nodes.stop_all().await;
}
