//! Ledger comparison: a diverged node stops, and matching nodes report their agreement.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use crate::common::cluster::*;
use crate::common::*;
use futures_util::future::join_all;
use raftpool_ledger::StateError;
use raftpool_ledger::state::Overlay;
use raftpool_ledger::testing::corrupt_digest;
use raftpool_raft::{RaftNode, RaftNodeConfig, Role};
use raftpool_store::Fault;
use raftpool_testkit::eventually_async;

/// An index between two checkpoints, after the cluster has formed.
const CORRUPT_INDEX: u64 = 70;

/// Simulates a single bit flip in memory.
struct CorruptState;

impl Fault for CorruptState {
    fn after_apply(&self, index: u64, state: &mut Overlay<'_>) -> Result<(), StateError> {
        if index == CORRUPT_INDEX { corrupt_digest(state) } else { Ok(()) }
    }
}

type Adjust = fn(&mut RaftNodeConfig);

fn healthy(config: &mut RaftNodeConfig) {
    config.digest_interval = Duration::from_millis(30);
}

fn corrupted<const ID: u64>(config: &mut RaftNodeConfig) {
    healthy(config);
    if config.identity.node_id == ID {
        config.fault = Some(Arc::new(CorruptState));
    }
}

/// Proposes batches in concurrent groups, retrying until each is acknowledged.
async fn load(node: &RaftNode, sequences: RangeInclusive<u64>) {
    let sequences: Vec<_> = sequences.collect();
    for some in sequences.chunks(10) {
        let commands: Vec<_> = some.iter().map(|sequence| batch(*sequence)).collect();
        join_all(commands.iter().map(|command| propose_with_retry(node, command))).await;
    }
}

async fn wait_compared(node: &RaftNode, index: u64) {
    eventually_async("all nodes are compared", async || {
        node.status().compared_index >= Some(index)
    })
    .await;
}

fn assert_healthy(node: &RaftNode) {
    let status = node.status();
    assert_eq!((status.divergence, status.stopped), (None, None));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_with_a_corrupt_ledger_stops_and_the_others_continue() {
    // Node 1 bootstrapped the cluster and is the leader; node 3 is a follower.
    let cases: [(u64, Adjust, &str); 2] =
        [(1, corrupted::<1>, "nodes 2 and 3"), (3, corrupted::<3>, "nodes 1 and 2")];
    for (id, adjust, others) in cases {
        let mut nodes = Nodes::form_with(&[1, 2, 3], adjust).await;
        let wrong = nodes.get(id);
        let through = nodes.get(2);
        load(&through, 1..=150).await;
        let reason = wait_stopped(&wrong).await;
        let directory = nodes.directory(id).display().to_string();
        let first = format!("the ledger of node {id} has diverged: at index 128 its digest is");
        for part in [&first, others, &directory, "raftpool cluster replace"] {
            assert!(reason.contains(part), "`{part}` is not in `{reason}`");
        }
        assert!(!reason.contains('\n'), "one line");
        assert_eq!(wrong.status().divergence, Some(reason));
        assert_eq!(wrong.status().role, Role::Stopped);

        load(&through, 151..=300).await;
        for other in [1, 2, 3].iter().filter(|other| **other != id) {
            wait_compared(&nodes.get(*other), 256).await;
            assert_healthy(&nodes.get(*other));
        }

        // The corruption is on disk, so it survives a restart.
        drop(wrong);
        nodes.stop(id).await;
        nodes.adjust = healthy;
        let again = nodes.start(id).await;
        let reason = wait_stopped(&again).await;
        assert!(reason.contains("has diverged: at index"), "{reason}");
        load(&through, 301..=310).await;
    }
}

fn healthy_with_short_log(config: &mut RaftNodeConfig) {
    healthy(config);
    short_log(config);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn healthy_nodes_agree_across_load_snapshots_and_restarts() {
    let mut nodes = Nodes::form_with(&[1, 2, 3], healthy_with_short_log).await;
    let away = nodes.follower().await;
    let through = nodes.get(nodes.leader().await);
    load(&through, 1..=100).await;
    for node in nodes.all() {
        wait_compared(node, 64).await;
    }
    nodes.stop(away).await;
    load(&through, 101..=300).await;
    wait_purged(&through, 250).await;
    wait_compared(&through, 256).await;

    let back = nodes.start(away).await;
    assert_eq!(back.status().compared_index, None);
    nodes.start(4).await;
    nodes.add(&through, 4).await;
    // A node that installs a snapshot has no checkpoints for the entries it covers.
    nodes.assert_converged().await;
    for id in [away, 4] {
        // Raft reports a snapshot only after the state has been replaced.
        let has_snapshot = async || nodes.get(id).status().snapshot_index > Some(200);
        eventually_async("the snapshot is reported", has_snapshot).await;
    }
    load(&through, 301..=450).await;
    for node in nodes.all() {
        wait_compared(node, 448).await;
    }
    for node in nodes.all() {
        assert_healthy(node);
    }
    nodes.assert_converged().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_diverged_nodes_keep_running_until_a_third_breaks_the_tie() {
    let mut nodes = Nodes::form_with(&[1, 2, 3], corrupted::<3>).await;
    nodes.stop(2).await;
    let right = nodes.get(1);
    let wrong = nodes.get(3);
    load(&right, 1..=150).await;
    for node in [&right, &wrong] {
        eventually_async("the difference is reported", async || node.status().divergence.is_some())
            .await;
        let text = node.status().divergence.unwrap();
        assert!(text.contains("the correct one cannot be determined"), "{text}");
        assert!(text.contains("at index"), "{text}");
    }
    load(&right, 151..=160).await;
    for node in [&right, &wrong] {
        assert_eq!(node.status().stopped, None);
        assert_eq!(node.status().compared_index, Some(64));
    }

    nodes.start(2).await;
    let reason = wait_stopped(&wrong).await;
    assert!(reason.contains("nodes 1 and 2, a majority"), "{reason}");
    eventually_async("nothing differs any more", async || right.status().divergence.is_none())
        .await;
    load(&right, 161..=170).await;
    assert_healthy(&nodes.get(2));
}
