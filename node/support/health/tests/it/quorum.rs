//! Whether a member can be stopped (guarantee P6).

mod property;

use raftpool_alarms::Check;
use raftpool_health::{ClusterNode, ClusterStatus, Health, NodeHealth, evaluate};

use crate::support::{NOW_MS, cluster, with_fault};

/// Returns the status of voters that are up to date, of which the first leads and responds.
fn voters(count: u64) -> ClusterStatus {
    let mut status = cluster(NodeHealth::default());
    let follower = status.nodes[1].clone();
    status.nodes.truncate(1);
    status.nodes.extend((2..=count).map(|id| ClusterNode { id, ..follower.clone() }));
    status.nodes.iter_mut().for_each(|node| node.lag = Some(0));
    status
}

fn stop(node: &mut ClusterNode) {
    (node.reachable, node.serving, node.connections, node.vitals) = (false, false, None, None);
    node.unreachable_ids.clear();
}

/// Evaluates the status, and returns the members that must not be stopped.
fn needed_ids(status: &mut ClusterStatus) -> Vec<u64> {
    evaluate(status, None, NOW_MS);
    status
        .nodes
        .iter()
        .map(|node| node.id)
        .filter(|id| status.stop_blocker(*id).is_some())
        .collect()
}

#[track_caller]
fn assert_blocker(status: &ClusterStatus, node_id: u64, expected: &str) {
    let blocker = status.stop_blocker(node_id).unwrap_or_default();
    assert!(blocker.contains(expected), "node {node_id}: {blocker}");
}

#[test]
fn interrupted_promotion_needs_the_first_voter_and_is_not_healthy() {
    let mut status = voters(3);
    assert_eq!(needed_ids(&mut status), [0; 0]);
    assert_eq!(status.health, Health::Healthy);

    status.joint_voters = vec![vec![1], vec![1, 2, 3]];
    assert_eq!(needed_ids(&mut status), [1]);
    assert_blocker(&status, 1, "a membership change is unfinished");
    assert_eq!(status.health, Health::Degraded);
    assert!(status.findings[0].is(Check::UnfinishedChange));
    assert!(status.problems[0].contains("stops if node 1 fails"), "{:?}", status.problems);

    status.node_id = 2;
    stop(&mut status.nodes[0]);
    evaluate(&mut status, None, NOW_MS);
    assert_eq!(status.findings[0].key, "InsufficientMembers");
}

#[test]
fn replacement_needs_a_majority_of_the_old_and_of_the_new_voters() {
    let mut status = voters(4);
    status.joint_voters = vec![vec![1, 2, 3], vec![1, 2, 4]];
    assert_eq!(needed_ids(&mut status), [0; 0]);
    assert_eq!(status.health, Health::Healthy);
    stop(&mut status.nodes[2]);
    assert_eq!(needed_ids(&mut status), [1, 2]);
}

#[test]
fn change_that_the_responding_node_is_still_replaying_is_ignored() {
    let mut status = voters(3);
    status.joint_voters = vec![vec![9], vec![1, 2, 9]];
    assert_eq!(needed_ids(&mut status), [0; 0]);
    assert_eq!(status.health, Health::Healthy);
}

#[test]
fn link_that_works_in_one_direction_is_no_quorum() {
    let mut status = voters(3);
    status.nodes[1].unreachable_ids = vec![3];
    assert_eq!(needed_ids(&mut status), [1]);
    assert_blocker(&status, 1, "node 2 cannot reach node 3 at node:5078, or only too slowly");
}

#[test]
fn voter_counts_until_its_lag_is_a_finding() {
    let mut status = voters(3);
    status.nodes[2].lag = Some(1_000);
    assert_eq!(needed_ids(&mut status), [0; 0]);
    status.nodes[2].lag = Some(1_001);
    assert_eq!(needed_ids(&mut status), [1, 2]);
    assert_blocker(&status, 1, "node 3 is not up to date");
    assert_eq!(status.health, Health::Degraded);
}

#[test]
fn dead_voter_blocks_the_others_only_if_the_quorum_needs_them() {
    for (count, expected) in [(3, vec![1, 2]), (5, vec![])] {
        let mut status = voters(count);
        stop(&mut status.nodes[2]);
        assert_eq!(needed_ids(&mut status), expected);
        expected.into_iter().for_each(|id| assert_blocker(&status, id, "node 3 is unreachable"));
    }
}

#[test]
fn only_a_single_node_can_be_stopped_without_three_voters() {
    assert_eq!(needed_ids(&mut voters(1)), [0; 0]);
    let mut status = voters(2);
    assert_eq!(needed_ids(&mut status), [1, 2]);
    assert_blocker(&status, 1, "fewer than three voters");
    status.nodes[1].is_voter = false;
    assert_eq!(needed_ids(&mut status), [1]);
}

#[test]
fn draining_member_blocks_the_others_unless_it_is_mining_only() {
    for (phase, expected) in
        [("leaving", "node 4 is being drained"), ("drained", "node 4 is drained")]
    {
        let mut status = voters(4);
        (status.nodes[3].is_voter, status.nodes[3].drain_phase) = (false, Some(phase.into()));
        assert_eq!(needed_ids(&mut status), [1, 2, 3]);
        assert_blocker(&status, 1, expected);
        status.nodes[3].is_mining_only = true;
        assert_eq!(needed_ids(&mut status), [0; 0]);
    }
}

#[test]
fn expired_certificate_of_a_mining_only_node_blocks_only_that_node() {
    let mut status = voters(4);
    status.nodes[3].is_voter = false;
    status.nodes[3].vitals = Some(with_fault("certificate_expired"));
    assert_eq!(needed_ids(&mut status), [1, 2, 3, 4]);
    status.nodes[3].is_mining_only = true;
    assert_eq!(needed_ids(&mut status), [4]);
    assert_blocker(&status, 4, "the node could not rejoin");
}

#[test]
fn node_with_a_faulty_network_can_be_stopped_although_the_others_seem_to_fail() {
    let mut status = voters(3);
    status.nodes[1..].iter_mut().for_each(stop);
    assert!(needed_ids(&mut status).contains(&1), "it commits, so its peers are only slow");
    status.nodes[0].serving = false;
    assert_eq!(needed_ids(&mut status), [2, 3], "it is isolated");

    let mut status = voters(3);
    for node in &mut status.nodes[1..] {
        (node.unreachable_ids, node.lag) = (vec![1], Some(5_000));
    }
    assert_eq!(needed_ids(&mut status), [2, 3], "its port is closed");
    status.nodes[1].unreachable_ids.push(3);
    assert_eq!(needed_ids(&mut status), [1, 2, 3], "it does not explain that link");
}
