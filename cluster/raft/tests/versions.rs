//! Command versions during a rolling upgrade. Nodes that report a lower version stand in for older
//! binaries.

use std::time::Duration;

use crate::common::cluster::*;
use crate::common::network::Network;
use crate::common::*;
use raftpool_ledger::cluster::ProposeError;
use raftpool_ledger::command::FinalizeVersion;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::{
    COMMAND_VERSION, COMMAND_VERSION_MIN, Cluster, FIRST_COMMAND_VERSION, RELEASE_MIN,
};
use raftpool_raft::{ChangeError, RaftNode, RaftNodeConfig, RaftNodeError};
use raftpool_testkit::{assert_contains, eventually_async};

const OLD_VERSION: u32 = COMMAND_VERSION - 1;

fn is_old(node_id: u64) -> String {
    format!("node {node_id} supports command versions up to {OLD_VERSION}")
}

/// The floor is the latest version until a release gains its first rule.
fn admit_old_nodes(config: &mut RaftNodeConfig) {
    config.peer_version_min = OLD_VERSION;
}

/// Makes nodes 3 and 4 lack the latest version.
fn late_nodes_are_old(config: &mut RaftNodeConfig) {
    admit_old_nodes(config);
    if config.identity.node_id >= 3 {
        config.command_version = OLD_VERSION;
    }
}

fn late_nodes_are_outdated(config: &mut RaftNodeConfig) {
    if config.identity.node_id >= 3 {
        config.command_version = COMMAND_VERSION_MIN - 1;
    }
}

fn auto_finalize(config: &mut RaftNodeConfig) {
    // After all nodes restart, only the election timer can produce a leader.
    default_timing(config);
    config.finalize_after = Some(Duration::from_millis(400));
}

fn late_nodes_are_old_with_auto_finalize(config: &mut RaftNodeConfig) {
    late_nodes_are_old(config);
    auto_finalize(config);
}

async fn finalize(node: &RaftNode) -> Result<(), ChangeError> {
    node.finalize(COMMAND_VERSION, "otto", "all are upgraded").await
}

fn finalized(node: &RaftNode) -> u32 {
    // The version may rise between any two of these reads.
    let before = node.finalized_version().unwrap().version;
    let in_status = node.status().finalized_version;
    let after = node.finalized_version().unwrap().version;
    assert!((before..=after).contains(&in_status), "{in_status}");
    after
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn version_is_finalized_only_when_every_member_supports_it() {
    let mut nodes = Nodes::form_with(&[1, 2, 3], late_nodes_are_old).await;
    for node in nodes.all() {
        assert_rejected(finalize(node).await, &is_old(3));
    }
    let one = nodes.get(1);
    let unknown = one.finalize(COMMAND_VERSION + 1, "otto", "-").await;
    assert_rejected(unknown, &format!("node 1 supports command versions up to {COMMAND_VERSION}"));

    nodes.stop(3).await;
    assert_rejected(finalize(&nodes.get(1)).await, "node 3 is unreachable");
    assert_eq!(finalized(&nodes.get(1)), FIRST_COMMAND_VERSION);

    nodes.adjust = |_| {};
    nodes.start(3).await;
    let follower = nodes.get(nodes.follower().await);
    finalize(&follower).await.unwrap();
    nodes.assert_converged().await;
    for node in nodes.all() {
        assert_eq!(finalized(node), COMMAND_VERSION);
        let record = node.finalized_version().unwrap();
        assert_eq!((record.author.as_str(), record.reason.as_str()), ("otto", "all are upgraded"));
        // Finalizing again succeeds and keeps the original record.
        finalize(node).await.unwrap();
        assert_eq!(node.finalized_version().unwrap(), record);
    }
    credit(&follower, 1).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_learner_blocks_finalization_and_old_binary_cannot_rejoin() {
    let mut nodes = Nodes::form_with(&[1], late_nodes_are_old).await;
    let one = nodes.get(1);
    nodes.start(3).await;
    nodes.add(&one, 3).await;
    assert_rejected(finalize(&one).await, &is_old(3));
    // Let the learner catch up, or it would have to be added again.
    nodes.assert_converged().await;
    nodes.stop(3).await;
    nodes.adjust = |_| {};
    nodes.start(3).await;
    eventually_async("the learner responds", async || finalize(&one).await.is_ok()).await;

    nodes.adjust = late_nodes_are_old;
    nodes.start(4).await;
    let added = one.add_learner(4, &nodes.address(4)).await;
    assert_rejected(added, &is_old(4));
    nodes.stop(4).await;
    eventually_async("the learner has it", async || finalized(&nodes.get(3)) == COMMAND_VERSION)
        .await;
    nodes.stop(3).await;
    match nodes.try_start(3).await.map(drop) {
        Err(error @ RaftNodeError::NewerCommands { .. }) => {
            assert!(error.to_string().contains("run the newer binary again"));
        }
        other => panic!("{other:?}"),
    }
    nodes.adjust = |_| {};
    nodes.start(4).await;
    nodes.add(&one, 4).await;
}

#[tokio::test(start_paused = true)]
async fn node_older_than_the_previous_release_is_rejected_until_it_is_upgraded() {
    let network = Network::new(Duration::from_millis(10));
    let mut nodes = Nodes::form_on(&network, &[1, 2, 3], default_timing).await;
    nodes.stop_all().await;
    nodes.adjust = |config| {
        default_timing(config);
        late_nodes_are_outdated(config);
    };
    for id in 1..=4 {
        nodes.start(id).await;
    }
    let (one, three) = (nodes.get(1), nodes.get(3));
    let committed = propose_with_retry(&one, &batch(1)).await;

    let response = three.call_peer(1, Vec::new().into(), Duration::from_secs(5)).await;
    assert_contains(
        response.unwrap_err(),
        &format!("node 3 runs a release older than {RELEASE_MIN}"),
    );
    credit(&three, 2).await.unwrap_err();
    assert!(three.status().applied_index < Some(committed.index));
    let added = one.add_learner(4, &nodes.address(4)).await;
    assert_rejected(added, "install the cluster's newest release on node 4");

    nodes.stop(4).await;
    nodes.stop(3).await;
    nodes.adjust = default_timing;
    let three = nodes.start(3).await;
    assert_one_credited(&propose_with_retry(&three, &batch(3)).await);
    nodes.assert_converged().await;
    nodes.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn finalize_command_cannot_be_proposed_directly() {
    let nodes = Nodes::form(&[1]).await;
    let one = nodes.get(1);
    for version in [FIRST_COMMAND_VERSION, COMMAND_VERSION] {
        assert_eq!(finalized(&one), version);
        let body = Body::FinalizeVersion(FinalizeVersion {
            version: COMMAND_VERSION,
            reason: "because".to_owned(),
            term: one.leadership().term,
        });
        match one.propose(command(body)).await {
            Err(ProposeError::NotAccepted(reason)) => {
                assert!(reason.contains("checks that every member"), "{reason}");
            }
            other => panic!("{other:?}"),
        }
        finalize(&one).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_finalizes_automatically_once_all_members_are_upgraded() {
    // Start without the timer, or node 1 could finalize before the old node is a member.
    let mut nodes = Nodes::form_with(&[1, 2, 3], late_nodes_are_old).await;
    nodes.adjust = late_nodes_are_old_with_auto_finalize;
    for id in 1..=3 {
        nodes.stop(id).await;
    }
    // Start node 3 last, so that the leader supports the new version.
    nodes.start(1).await;
    nodes.start(2).await;
    nodes.leader().await;
    nodes.start(3).await;
    let before = tokio::time::Instant::now();
    let mut sequence = 0;
    while before.elapsed() < Duration::from_millis(1_200) {
        sequence += 1;
        propose_with_retry(&nodes.get(1), &batch(sequence)).await;
        assert_eq!(finalized(&nodes.get(1)), FIRST_COMMAND_VERSION);
    }
    nodes.stop(3).await;
    nodes.adjust = auto_finalize;
    nodes.start(3).await;
    eventually_async("it is finalized", async || {
        nodes.all().all(|node| finalized(node) == COMMAND_VERSION)
    })
    .await;
    let record = nodes.get(2).finalized_version().unwrap();
    assert!(record.author.starts_with("node "), "{record:?}");
    nodes.assert_converged().await;
}

#[tokio::test(start_paused = true)]
async fn changes_of_leader_do_not_postpone_the_finalization() {
    let network = Network::new(Duration::from_millis(10));
    let adjust = |config: &mut RaftNodeConfig| {
        config.finalize_after = Some(Duration::from_secs(60));
    };
    let mut nodes = Nodes::form_on(&network, &[1, 2, 3], adjust).await;
    for (successor, expected) in
        [(2, FIRST_COMMAND_VERSION), (3, COMMAND_VERSION), (1, COMMAND_VERSION)]
    {
        nodes.get(1).transfer(successor).await.unwrap();
        tokio::time::sleep(Duration::from_secs(40)).await;
        assert_eq!(finalized(&nodes.get(1)), expected, "under node {successor}");
    }
    nodes.stop_all().await;
}
