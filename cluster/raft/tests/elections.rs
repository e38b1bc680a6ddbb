//! Elections that coincide with other faults, in simulated time.

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::Cluster;
use raftpool_ledger::testing::{credit_shares, sample_share};
use raftpool_raft::RaftNodeConfig;
use tokio::time::{Instant, sleep, timeout};

use crate::common::cluster::{
    Nodes, default_timing, propose_with_retry, short_log, wait_credited, wait_purged,
};
use crate::common::log::Log;
use crate::common::network::Network;
use crate::common::{
    assert_one_credited, assert_rejected, batch, command, credit, credit_up_to, credited,
};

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
    let (log, _guard) = Log::capture();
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
    let (log, _guard) = Log::capture();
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
async fn followers_that_lose_the_leader_at_different_times_keep_it() {
    let (mut nodes, network) = form(default_timing).await;
    let before = nodes.get(1).leadership();
    for id in [2, 3] {
        network.cut(1, &[id]);
        sleep(LONG).await;
        network.heal();
        sleep(LONG).await;
    }
    assert_eq!(nodes.get(1).leadership(), before);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn promotion_that_a_restart_interrupts_is_finished() {
    let network = Network::new(Duration::from_millis(10));
    let mut nodes = Nodes::form_on(&network, &[1], default_timing).await;
    let first = nodes.get(1);
    for id in [2, 3] {
        nodes.start(id).await;
        nodes.add(&first, id).await;
    }
    let second = nodes.get(2);
    let has_begun = async {
        while second.status().joint_voters.is_empty() {
            sleep(Duration::from_millis(1)).await;
        }
    };
    tokio::select! {
        () = nodes.promote(&first, &[2, 3]) => panic!("the promotion was not interrupted"),
        () = has_begun => {}
    }
    nodes.stop(1).await;
    assert_eq!(nodes.start(1).await.status().joint_voters, [vec![1], vec![1, 2, 3]]);
    sleep(LONG).await;
    nodes.stop(1).await;
    assert_one_credited(&propose_with_retry(&second, &batch(1)).await);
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
    timeout(in_lease, propose_with_retry(&nodes.get(2), &batch(2))).await.unwrap();
    assert!(old.leadership().is_leader());
    let (read, write) = tokio::join!(old.linearize(), credit(&old, 3));
    assert!(read.is_err() && write.is_err(), "{read:?} {write:?}");
    network.heal();
    wait_credited(&old, 2).await;
    assert_eq!([1, 2, 3].map(|sequence| credited(&old, sequence)), [1, 1, 0]);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn draining_leader_gives_way_only_to_a_voter_that_is_not_draining() {
    let (mut nodes, network) = form(default_timing).await;
    let before = nodes.get(1).leadership();
    nodes.all().for_each(|node| node.set_draining(true));
    sleep(LONG).await;
    assert_eq!(nodes.get(1).leadership(), before);
    nodes.get(3).set_draining(false);
    sleep(LONG).await;
    assert_eq!((nodes.leader().await, nodes.get(3).leadership().term), (3, before.term + 1));

    // Draining voters stand only after leaving time for anybody else.
    network.cut(3, &[1, 2]);
    sleep(Duration::from_secs(2)).await;
    assert_eq!([1, 2].map(|id| nodes.get(id).leadership().term), [before.term + 1; 2]);
    propose_with_retry(&nodes.get(2), &batch(1)).await;
    nodes.stop_all().await;
}

/// Gives node 1 an entry that its link cannot carry, and returns before the others elect anybody.
async fn form_and_resign() -> (Nodes, Arc<Network>) {
    let (log, _guard) = Log::capture();
    let (nodes, network) = form(default_timing).await;
    sleep(Duration::from_secs(1)).await;
    network.hold_large_writes(1);
    let share = |miner: u8| sample_share(&blake3::hash(&[miner]).to_hex(), 10, 1_000_000);
    let large = command(credit_shares(1, (0..100).map(share).collect()));
    let leader = nodes.get(1);
    let resigned = async {
        while log.count("giving up leadership") == 0 {
            sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::select! {
        result = leader.propose(large) => panic!("the leader has not resigned: {result:?}"),
        () = resigned => {}
    }
    (nodes, network)
}

#[tokio::test(start_paused = true)]
async fn leader_that_cannot_replicate_leads_again_only_after_its_fault() {
    let (mut nodes, network) = form_and_resign().await;
    let healthy = nodes.get(2);
    propose_with_retry(&healthy, &batch(2)).await;
    let after = healthy.leadership();
    sleep(LONG).await;
    assert_rejected(healthy.transfer(1).await, "node 1 cannot lead");
    assert_eq!(healthy.leadership(), after);
    network.heal();
    sleep(LONG).await;
    healthy.transfer(1).await.unwrap();
    nodes.assert_converged().await;
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn resigned_leader_with_the_longest_log_stands_again_if_a_follower_dies() {
    let (mut nodes, network) = form_and_resign().await;
    network.cut(3, &[1, 2]);
    nodes.stop(3).await;
    let old = nodes.get(1);
    let term = old.leadership().term;
    sleep(2 * LONG).await;
    assert!(old.status().last_log_index > nodes.get(2).status().last_log_index);
    assert!(old.leadership().is_leader() && old.leadership().term > term);
    network.heal();
    propose_with_retry(&nodes.get(2), &batch(2)).await;
    nodes.assert_converged().await;
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn resigned_leader_is_no_successor_until_it_has_seen_another_leader_work() {
    let (mut nodes, network) = form_and_resign().await;
    let healthy = nodes.get(2);
    propose_with_retry(&healthy, &batch(2)).await;
    network.cut(1, &[2, 3]);
    // Under a working leader, this would be long enough to end the probation.
    sleep(Duration::from_secs(10)).await;
    for id in [2, 3] {
        nodes.get(id).set_draining(true);
    }
    network.heal();
    sleep(Duration::from_secs(9)).await;
    assert_ne!(nodes.leader().await, 1);
    sleep(2 * LONG).await;
    assert_eq!(nodes.leader().await, 1);
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn voter_waits_for_its_turn_after_the_leader_exits() {
    let network = Network::new(Duration::from_millis(10));
    let mut nodes = Nodes::form_on(&network, &[1, 2, 3, 4, 5], |_| {}).await;
    let turn = Duration::from_millis(nodes.config(1).timing.election_timeout_ms / 8);
    // The highest ID has the first turn, even if that node is stopped.
    nodes.stop(5).await;
    sleep(Duration::from_secs(1)).await;
    let started = Instant::now();
    nodes.stop(1).await;
    assert_eq!(nodes.leader().await, 4);
    let pause = started.elapsed();
    assert!((2 * turn..3 * turn).contains(&pause), "{pause:?}");
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn leader_gives_way_only_after_the_configured_delay() {
    let (log, _guard) = Log::capture();
    let (mut nodes, _) = form(|_| {}).await;
    // The voters exchange their first reports.
    sleep(Duration::from_secs(1)).await;
    nodes.get(1).set_draining(true);
    sleep(nodes.config(1).resign_after - Duration::from_millis(1)).await;
    assert_eq!(log.count("giving up leadership"), 0);
    sleep(Duration::from_millis(500)).await;
    assert_eq!(log.count("giving up leadership"), 1);
    nodes.stop_all().await;
}
