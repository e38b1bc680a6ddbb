//! Multi-node tests: cluster formation, proposals on any node, node failures, catching up and
//! membership changes.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use crate::common::cluster::*;
use crate::common::*;
use raftpool_ledger::cluster::{ProposeError, read};
use raftpool_ledger::command::Command;
use raftpool_ledger::testing::{change_settings, record_block, sample_settings, sample_share};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Cluster, Outcome};
use raftpool_raft::{RaftNode, RaftNodeConfig, Role};
use raftpool_testkit::{TestClock, assert_contains, eventually_async};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_grows_to_three_and_every_node_serves_proposals_and_reads() {
    let nodes = Nodes::form(&[1, 2, 3]).await;
    for (sequence, node) in (1..).zip(nodes.all()) {
        let committed = credit(node, sequence).await.unwrap();
        assert_one_credited(&committed);
        // The proposing node has already applied it.
        assert_eq!(credited(node, sequence), 1);
    }
    for node in nodes.all() {
        let index = node.linearize().await.unwrap();
        assert!(node.status().applied_index >= Some(index));
        assert_eq!(summary(node).1, 3);
        let status = node.status();
        assert_eq!(status.voters, [1, 2, 3]);
        assert!(status.joined);
        let members = node.members().await;
        assert_eq!(members.len(), 3);
        assert!(members.iter().all(|member| member.is_voter));
        assert!(members.iter().all(|member| member.lag.is_some()));
        assert_eq!(members.iter().filter(|member| member.is_leader).count(), 1);
    }
    nodes.assert_converged().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn batch_repeated_through_other_nodes_is_credited_once() {
    let nodes = Nodes::form(&[1, 2, 3]).await;
    for node in nodes.all() {
        for _ in 0..3 {
            assert_one_credited(&credit(node, 1).await.unwrap());
        }
    }
    for node in nodes.all() {
        node.linearize().await.unwrap();
        assert_eq!(summary(node).1, 1);
    }
}

/// Proposes batches sequentially through one node until `stop` is set. Returns the acknowledged
/// sequence numbers and the longest wait for an acknowledgement.
async fn load(node: Arc<RaftNode>, first: u64, stop: Arc<AtomicBool>) -> (Vec<u64>, Duration) {
    let mut acknowledged = Vec::new();
    let mut gap = Duration::ZERO;
    let mut sequence = first;
    while !stop.load(Ordering::Relaxed) {
        let started = Instant::now();
        propose_with_retry(&node, &batch(sequence)).await;
        gap = gap.max(started.elapsed());
        acknowledged.push(sequence);
        sequence += 1;
    }
    (acknowledged, gap)
}

async fn wait_shares(node: &RaftNode, count: u64) {
    eventually_async("shares are credited", async || summary(node).1 >= count).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_whose_port_refuses_connections_is_replaced_before_its_lease_expires() {
    // The election timer needs at least 2.2 timeouts, which is longer than `insist` waits.
    const TIMEOUT_MS: u64 = DEADLINE.as_secs() * 1_000 * 2 / 3;
    let adjust = |config: &mut RaftNodeConfig| config.timing.election_timeout_ms = TIMEOUT_MS;
    let mut nodes = Nodes::form_with(&[1, 2, 3], adjust).await;
    let leader = nodes.leader().await;
    propose_with_retry(&nodes.get(leader), &batch(1)).await;
    nodes.assert_converged().await;
    nodes.stop(leader).await;
    propose_with_retry(&nodes.get(leader % 3 + 1), &batch(2)).await;
    assert_eq!(summary(&nodes.get(leader % 3 + 1)).1, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_failover_loses_no_acknowledged_batch() {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    let leader = nodes.leader().await;
    let stop = Arc::new(AtomicBool::new(false));
    // Keep the sequence numbers close together, because the ledger's window of known batches is
    // bounded.
    let survivors: Vec<_> = (1..=3).filter(|id| *id != leader).collect();
    let loads: Vec<_> = survivors
        .iter()
        .zip([1, 400])
        .map(|(id, first)| tokio::spawn(load(nodes.get(*id), first, stop.clone())))
        .collect();
    let witness = nodes.get(survivors[0]);
    wait_shares(&witness, 20).await;
    nodes.stop(leader).await;
    let before = summary(&witness).1;
    wait_shares(&witness, before + 20).await;
    stop.store(true, Ordering::Relaxed);
    let mut gaps = Vec::new();
    for load in loads {
        let (acknowledged, gap) = load.await.unwrap();
        // This node may not have applied batches that another node acknowledged.
        witness.linearize().await.unwrap();
        for sequence in acknowledged {
            assert_eq!(credited(&witness, sequence), 1, "batch {sequence}");
        }
        gaps.push(gap.as_millis());
    }
    println!("leader lost: longest time without an acknowledgement {gaps:?} ms");
    let next = nodes.leader().await;
    assert_ne!(next, leader);
    nodes.assert_converged().await;

    // The old leader restarts and catches up.
    nodes.adjust = default_timing;
    nodes.start(leader).await;
    nodes.assert_converged().await;
    assert_eq!(nodes.leader().await, next, "who comes back disturbs nobody");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_is_handed_over_under_load_without_losing_anything() {
    let nodes = Nodes::form(&[1, 2, 3]).await;
    let leader = nodes.leader().await;
    let follower = nodes.follower().await;
    let stop = Arc::new(AtomicBool::new(false));
    let load = tokio::spawn(load(nodes.get(follower), 1, stop.clone()));
    let witness = nodes.get(follower);
    wait_shares(&witness, 10).await;
    // Request the transfer through a follower.
    let started = Instant::now();
    nodes.get(follower).transfer(follower).await.unwrap();
    let took_ms = started.elapsed().as_millis();
    assert_eq!(nodes.leader().await, follower);
    nodes.get(leader).transfer(follower).await.unwrap();
    let before = summary(&witness).1;
    wait_shares(&witness, before + 10).await;
    stop.store(true, Ordering::Relaxed);
    let (acknowledged, gap) = load.await.unwrap();
    let gap_ms = gap.as_millis();
    println!("leadership handed over in {took_ms} ms; without an acknowledgement {gap_ms} ms");
    for sequence in acknowledged {
        assert_eq!(credited(&witness, sequence), 1);
    }
    assert!(nodes.get(follower).hand_over().await);
    assert_ne!(nodes.leader().await, follower);
    nodes.assert_converged().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_follower_catches_up_from_the_log() {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    let away = nodes.follower().await;
    nodes.stop(away).await;
    let leader = nodes.get(nodes.leader().await);
    credit_up_to(&leader, 50).await;
    let node = nodes.start(away).await;
    assert!(node.wait_until_current(Duration::from_secs(30)).await);
    nodes.assert_converged().await;
    assert_eq!(credited(&node, 50), 1);
    assert_eq!(node.status().snapshot_index, None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_and_lagging_nodes_catch_up_from_a_snapshot() {
    let mut nodes = Nodes::form_with(&[1, 2, 3], short_log).await;
    let away = nodes.follower().await;
    nodes.stop(away).await;
    let leader = nodes.get(nodes.leader().await);
    credit_up_to(&leader, 200).await;
    wait_purged(&leader, 150).await;
    let started = Instant::now();
    let new = nodes.start(4).await;
    assert_eq!(new.status().role, Role::Learner);
    assert!(!new.status().joined);
    nodes.add(&leader, 4).await;
    wait_credited(&new, 200).await;
    println!("caught up by a snapshot in {} ms", started.elapsed().as_millis());
    eventually_async("the new node knows what it is", async || {
        let status = new.status();
        status.snapshot_index.is_some() && status.joined && status.learners == [4]
    })
    .await;
    assert_eq!(new.status().role, Role::Learner);
    // A learner accepts proposals like any other node.
    credit(&new, 201).await.unwrap();

    let back = nodes.start(away).await;
    wait_credited(&back, 201).await;
    nodes.assert_converged().await;
    // Received snapshots are installed and leave no temporary files.
    for id in [4, away] {
        let directory = nodes.directory(id).join("snapshots");
        eventually_async("nothing half received is left", async || {
            let mut names = std::fs::read_dir(&directory).unwrap();
            names.all(|name| {
                let name = name.unwrap().file_name();
                name.to_string_lossy().starts_with("snap-")
            })
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_acknowledged_until_quorum_returns() {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    // Short timeouts apply only after a restart, because forming the cluster must not time out.
    nodes.adjust = |config| {
        default_timing(config);
        config.propose_timeout = Duration::from_millis(1_500);
        config.linearize_timeout = Duration::from_millis(1_500);
    };
    for id in 1..=3 {
        nodes.stop(id).await;
    }
    for id in 1..=3 {
        nodes.start(id).await;
    }
    nodes.assert_converged().await;
    let leader = nodes.leader().await;
    let others: Vec<_> = (1..=3).filter(|id| *id != leader).collect();
    for id in &others {
        nodes.stop(*id).await;
    }
    let alone = nodes.get(leader);
    let before = summary(&alone);
    for sequence in 1..=3 {
        let error = credit(&alone, sequence).await.unwrap_err();
        assert!(
            matches!(error, ProposeError::NotAccepted(_) | ProposeError::Unknown(_)),
            "{error}"
        );
    }
    alone.linearize().await.unwrap_err();
    assert_eq!(summary(&alone), before, "reads go on, and nothing has happened");

    nodes.start(others[0]).await;
    for sequence in 1..=3 {
        propose_with_retry(&nodes.get(others[0]), &batch(sequence)).await;
    }
    wait_linearized(&alone).await;
    assert_eq!(summary(&alone).1, 3);
    nodes.start(others[1]).await;
    nodes.assert_converged().await;
}

/// Time is simulated, because a stall of one second makes every member count as unresponsive.
#[tokio::test(start_paused = true)]
async fn membership_changes_are_idempotent_and_preserve_quorum() {
    let network = network::Network::new(Duration::from_millis(10));
    let mut nodes = Nodes::form_on(&network, &[1], |_| {}).await;
    let one = nodes.get(1);
    assert_rejected(one.remove(1, true).await, "only voter");
    assert_rejected(one.promote(&[2], false).await, "not a member");
    nodes.start(2).await;
    nodes.add(&one, 2).await;
    nodes.add(&one, 2).await;
    assert_rejected(one.add_learner(2, "localhost:1").await, "already a member, at");
    assert_rejected(one.add_learner(3, "localhost").await, "expected a host and port");
    assert_rejected(one.add_learner(3, &nodes.address(2)).await, "node 2 already uses address");
    assert_rejected(one.transfer(2).await, "is not a voter");
    eventually_async("node 2 has caught up", async || {
        let members = one.members().await;
        members.iter().all(|member| member.lag == Some(0))
    })
    .await;
    assert_rejected(one.promote(&[2], false).await, "two voters");

    nodes.start(3).await;
    nodes.add(&one, 3).await;
    nodes.promote(&one, &[2, 3]).await;
    one.promote(&[2, 3], false).await.unwrap();
    assert_rejected(one.remove(2, false).await, "two voters");
    assert_rejected(one.transfer(9).await, "not a member");

    // Replace a node by adding one and then removing one. The leader hands over before its removal.
    nodes.start(4).await;
    nodes.add(&nodes.get(3), 4).await;
    nodes.promote(&nodes.get(2), &[4]).await;
    let leader = nodes.leader().await;
    let through = nodes.get(nodes.follower().await);
    retry_until_caught_up(async || through.remove(leader, false).await).await;
    through.remove(leader, false).await.unwrap();
    nodes.stop(leader).await;
    eventually_async("three voters are left", async || {
        let voters = through.status().voters;
        voters.len() == 3 && !voters.contains(&leader)
    })
    .await;
    credit(&through, 1).await.unwrap();
    nodes.assert_converged().await;

    // With one voter offline, removing another would leave only one responsive voter.
    let offline = nodes.follower().await;
    nodes.stop(offline).await;
    let through = nodes.get(nodes.leader().await);
    let healthy = nodes.follower().await;
    eventually_async("the silence is noticed", async || {
        let members = through.members().await;
        members
            .iter()
            .any(|member| member.node_id == offline && member.since_contact_ms > Some(1_100))
    })
    .await;
    assert_rejected(through.remove(healthy, true).await, "only 1 respond");
    retry_until_caught_up(async || through.remove(offline, true).await).await;
    nodes.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn removed_node_stops_with_a_reason() {
    let mut nodes = Nodes::form_with(&[1, 2, 3, 4], |config| {
        config.digest_interval = Duration::from_millis(30);
    })
    .await;
    let leader = nodes.leader().await;
    let [voter, absent]: [u64; 2] = {
        let mut others = (1..=4).filter(|id| *id != leader);
        [others.next().unwrap(), others.next().unwrap()]
    };
    // One node learns of its removal after a restart, and the other while running.
    nodes.stop(absent).await;
    for id in [absent, voter] {
        let through = nodes.get(leader);
        retry_until_caught_up(async || through.remove(id, true).await).await;
    }
    let late = nodes.start(absent).await;
    for (id, node) in [(voter, nodes.get(voter)), (absent, late)] {
        let reason = wait_stopped(&node).await;
        assert_contains(reason, &format!("node {id} was removed"));
    }
    credit(&nodes.get(leader), 1).await.unwrap();
    assert_eq!(nodes.get(leader).status().stopped, None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn id_of_a_removed_node_is_never_reused() {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    let one = nodes.get(1);
    nodes.start(7).await;
    nodes.add(&one, 7).await;
    one.remove(7, false).await.unwrap();
    nodes.stop(7).await;
    // No member has the ID any more, and the leader that removed it may have been replaced.
    nodes.get(nodes.leader().await).hand_over().await;
    std::fs::remove_dir_all(nodes.directory(7)).unwrap();
    nodes.start(7).await;
    let again = nodes.get(2).add_learner(7, &nodes.address(7)).await;
    assert_rejected(again, "never reused");
    nodes.start(5).await;
    let smaller = nodes.get(2).add_learner(5, &nodes.address(5)).await;
    assert_rejected(smaller, "use 8");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_that_lost_its_disk_cannot_rejoin_with_its_old_id() {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    let lost = [2, 3][usize::from(nodes.leader().await == 2)];
    nodes.stop(lost).await;
    std::fs::remove_dir_all(nodes.directory(lost)).unwrap();
    let empty = nodes.start(lost).await;
    let through = nodes.get(1);
    credit_up_to(&through, 10).await;
    assert_eq!(empty.status().last_log_index, None);
    assert!(!empty.status().joined);
    let again = through.add_learner(lost, &nodes.address(lost)).await;
    assert_rejected(again, "lost its data");
    assert_eq!(summary(&through).1, 10);

    nodes.stop(lost).await;
    nodes.start(4).await;
    nodes.add(&through, 4).await;
    nodes.promote(&through, &[4]).await;
    retry_until_caught_up(async || through.remove(lost, false).await).await;
    nodes.assert_converged().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn clock_far_ahead_of_the_leader_adds_work_once_but_no_time_and_no_other_command() {
    let nodes = Nodes::form_with(&[1, 2, 3], |config| {
        config.clock = Some(TestClock::at(1_000_000));
    })
    .await;
    let node = nodes.get(nodes.follower().await);
    let at = |proposed_at_ms, command| Command { proposed_at_ms, ..command };
    let time_ms = || read(node.as_ref(), |state| LedgerView::new(state).time_ms()).unwrap();

    for _ in 0..2 {
        node.propose(at(1_600_001, batch(1))).await.unwrap();
        assert_eq!(credited(&node, 1), 1);
    }
    let block = command(record_block([1; 32], 1, sample_share("finder", 10, 1_000_000)));
    assert_eq!(node.propose(at(1_600_001, block)).await.unwrap().outcome, Outcome::Done);
    let settings = command(change_settings(sample_settings()));
    let error = node.propose(at(1_600_001, settings.clone())).await.unwrap_err();
    assert!(
        matches!(&error, ProposeError::NotAccepted(reason) if reason.contains("600 s ahead")),
        "{error}"
    );
    assert_eq!(time_ms(), 1_000_000);

    node.propose(at(1_600_000, settings)).await.unwrap();
    assert_eq!(time_ms(), 1_600_000);
}
