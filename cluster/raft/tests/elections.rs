//! Elections that coincide with other faults, in simulated time.

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::Cluster;
use raftpool_raft::RaftNodeConfig;
use tokio::time::sleep;

use crate::common::cluster::{
    Nodes, default_timing, propose_with_retry, short_log, wait_credited, wait_purged,
};
use crate::common::log::Log;
use crate::common::network::Network;
use crate::common::{batch, credit, credit_up_to, credited};

/// Allows for many elections.
const LONG: Duration = Duration::from_secs(4);

/// Forms a cluster that node 1 leads.
async fn form(adjust: fn(&mut RaftNodeConfig)) -> (Nodes, Arc<Network>) {
    let network = Network::new(Duration::from_millis(10));
    let nodes = Nodes::form_on(&network, &[1, 2, 3], adjust).await;
    assert_eq!(nodes.leader().await, 1);
    (nodes, network)
}

#[tokio::test(start_paused = true)]
async fn voter_behind_the_log_gets_one_snapshot_from_the_leader_that_it_elects() {
    let log = Log::default();
    let _guard = tracing::subscriber::set_default(log.clone());
    let (mut nodes, _) = form(|config| {
        default_timing(config);
        short_log(config);
        config.snapshot_bytes_per_second = 64 << 10;
    })
    .await;
    nodes.stop(3).await;
    credit_up_to(&nodes.get(2), 60).await;
    wait_purged(&nodes.get(2), 40).await;
    nodes.stop(1).await;
    let third = nodes.start(3).await;
    propose_with_retry(&third, &batch(61)).await;
    sleep(LONG).await;
    assert_eq!(log.count("receiving a snapshot"), 1);
    nodes.assert_converged().await;
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn running_leader_that_rejects_one_follower_keeps_leading() {
    let log = Log::default();
    let _guard = tracing::subscriber::set_default(log.clone());
    let (mut nodes, network) = form(default_timing).await;
    let before = nodes.get(1).leadership();
    network.reject(1, &[3]);
    sleep(LONG).await;
    assert_eq!(log.count("connection refused by the leader's address"), 1);
    credit(&nodes.get(2), 1).await.unwrap();
    network.heal();
    sleep(LONG).await;
    credit(&nodes.get(3), 2).await.unwrap();
    assert_eq!(nodes.get(1).leadership(), before);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn running_leader_that_is_replaced_within_its_lease_confirms_nothing() {
    let (mut nodes, network) = form(|_| {}).await;
    let old = nodes.get(1);
    credit(&old, 1).await.unwrap();
    network.reject(1, &[2, 3]);
    // The lease lasts longer than the election timeout.
    let in_lease = Duration::from_millis(nodes.config(1).timing.election_timeout_ms);
    tokio::time::timeout(in_lease, propose_with_retry(&nodes.get(2), &batch(2))).await.unwrap();
    assert!(old.leadership().is_leader());
    let (read, write) = tokio::join!(old.linearize(), credit(&old, 3));
    assert!(read.is_err() && write.is_err(), "{read:?} {write:?}");
    network.heal();
    wait_credited(&old, 2).await;
    assert_eq!([1, 2, 3].map(|sequence| credited(&old, sequence)), [1, 1, 0]);
    nodes.stop_all().await;
}
