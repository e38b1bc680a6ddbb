//! The bytes that nodes exchange, in simulated time.

use std::time::Duration;

use prost::Message;
use raftpool_ledger::Cluster;
use raftpool_ledger::command::SignPayout;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{credit_shares, sample_share};
use tokio::time::{Instant, sleep};

use crate::common::cluster::{Nodes, default_timing, short_log, wait_purged};
use crate::common::network::Network;
use crate::common::{command, credit, summary};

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

/// TCP carries about twice this rate over the same distance with 3 % loss.
#[tokio::test(start_paused = true)]
async fn snapshot_crosses_a_link_of_200_kilobits_in_one_transfer() {
    let network = Network::new(Duration::from_millis(200));
    let mut nodes = Nodes::form_on(&network, &[1], |config| {
        short_log(config);
        config.log_policy.check_interval = Duration::from_secs(1);
        config.timing.heartbeat_ms = 1_000;
    })
    .await;
    let leader = nodes.get(1);
    let share =
        |miner: u64| sample_share(&blake3::hash(&miner.to_le_bytes()).to_hex(), 10, 1 << 20);
    for sequence in 1..=16 {
        let shares = (0..256).map(|miner| share(sequence << 8 | miner)).collect();
        leader.propose(command(credit_shares(sequence, shares))).await.unwrap();
    }
    for sequence in 17..=30 {
        credit(&leader, sequence).await.unwrap();
    }
    wait_purged(&leader, 20).await;

    network.limit_rate(25_000);
    let learner = nodes.start(2).await;
    nodes.add(&leader, 2).await;
    let started = Instant::now();
    while learner.status().applied_index < leader.status().applied_index {
        assert!(learner.status().state.snapshot_transfers <= 1, "the transfer was restarted");
        assert!(started.elapsed() < Duration::from_secs(600), "the transfer does not end");
        sleep(Duration::from_secs(1)).await;
    }
    assert!(started.elapsed() > Duration::from_secs(20), "the snapshot is too small for this test");
    assert_eq!(summary(&learner), summary(&leader));
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn log_crosses_a_link_of_one_megabit_without_being_sent_again() {
    // Many entries that together take long, and one that takes longer than any timeout by itself.
    for (entries, entry_bytes) in [(64, 16 << 10), (1, 2 << 20)] {
        let network = Network::new(Duration::from_millis(200));
        let mut nodes = Nodes::form_on(&network, &[1], default_timing).await;
        let leader = nodes.get(1);
        let mut noise = blake3::Hasher::new().finalize_xof();
        for _ in 0..entries {
            let mut tx = vec![0; entry_bytes];
            noise.fill(&mut tx);
            // The ledger rejects it, but it is in the log.
            let body = Body::SignPayout(SignPayout { tx, ..SignPayout::default() });
            leader.propose(command(body)).await.unwrap();
        }
        network.limit_rate(125_000);
        let learner = nodes.start(2).await;
        nodes.add(&leader, 2).await;
        let (backlog_bytes, mut bytes) = (entries * entry_bytes, 0);
        let started = Instant::now();
        while learner.status().applied_index < leader.status().applied_index {
            sleep(Duration::from_secs(1)).await;
            bytes += network.take_delivered_bytes();
            assert!(bytes < backlog_bytes * 5 / 4, "{bytes} bytes for {backlog_bytes}");
            assert!(started.elapsed() < Duration::from_secs(60), "the transfer does not end");
        }
        nodes.stop_all().await;
    }
}
