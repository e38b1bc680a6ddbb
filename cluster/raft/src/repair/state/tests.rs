use futures_util::stream;
use raftpool_ledger::testing::{change_settings, sample_settings};
use raftpool_ledger::{Cluster, compose};
use raftpool_store::{BackupRequest, HeldFiles};
use raftpool_testkit::{assert_contains, eventually_async, with_timeout};
use tokio::time::timeout;

use super::*;
use crate::network::tests::fixture::{NO_RESPONSE_WAIT, SlowDisk, TestCluster};
use crate::testing::config;

/// Commits an entry, and returns its index.
async fn commit(leader: &RaftNode) -> u64 {
    leader.propose(compose("test", 1, change_settings(sample_settings()))).await.unwrap().index
}

/// Returns a snapshot with a new entry.
async fn new_snapshot(leader: &RaftNode) -> Arc<SnapshotFiles> {
    let index = commit(leader).await;
    let state = leader.state.clone();
    blocking(move || state.snapshot_covering(index)).await.unwrap()
}

async fn receive(node: &RaftNode, files: Arc<SnapshotFiles>) -> Result<(), Status> {
    let _receiving = node.receiving.lock().await;
    let outgoing = Outgoing { files, bytes_per_second: u64::MAX, fail_stop: None };
    node.receive_replacement(pin!(outgoing.into_parts(Bytes::new(), HeldFiles::default()))).await
}

/// Adds node 2 as a learner, and waits until its log is current and durable.
async fn add_learner(fixture: &TestCluster) {
    let (leader, learner) = (&fixture.nodes[&1], &fixture.nodes[&2]);
    leader.add_learner(2, &fixture.address(2)).await.unwrap();
    let index = commit(leader).await;
    let is_current = async || learner.status().applied_index >= Some(index);
    eventually_async("the learner has caught up", is_current).await;
    learner.flush_log().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn replacement_is_rejected_while_it_is_ahead_of_the_log() {
    let mut fixture = TestCluster::single_node().await;
    fixture.start(2, Vec::new()).await;
    let node = &fixture.nodes[&2];
    let files = new_snapshot(&fixture.nodes[&1]).await;
    assert_contains(receive(node, files.clone()).await.unwrap_err().message(), "ahead of");
    assert!(!node.state.has_replacement());

    add_learner(&fixture).await;
    receive(node, files).await.unwrap();
    assert!(node.state.has_replacement());
    node.receive_replacement(stream::empty()).await.expect("a second replacement is not read");
    fixture.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn replacement_is_kept_only_after_the_log_is_durable() {
    let mut fixture = TestCluster::single_node().await;
    let disk = Arc::new(SlowDisk::default());
    fixture.start_on(2, Vec::new(), Some(disk.clone())).await;
    add_learner(&fixture).await;
    let node = &fixture.nodes[&2];

    let stalled = disk.0.lock().await;
    let files = new_snapshot(&fixture.nodes[&1]).await;
    let has_entry = async || node.log_contains(files.meta().last_log_id).await;
    eventually_async("the learner has the entry in memory", has_entry).await;
    let mut received = pin!(receive(node, files));
    let early = timeout(NO_RESPONSE_WAIT, &mut received).await;
    assert!(early.is_err() && !node.state.has_replacement(), "kept before the fsync: {early:?}");
    drop(stalled);
    with_timeout(received).await.unwrap();
    assert!(node.state.has_replacement());
    fixture.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn other_peers_are_tried_only_after_the_attempts_to_resume_a_transfer() {
    let mut fixture = TestCluster::single_node().await;
    fixture.start(2, Vec::new()).await;
    new_snapshot(&fixture.nodes[&1]).await;
    add_learner(&fixture).await;
    let node = &fixture.nodes[&2];
    let channels = node.channels.as_deref().unwrap();
    let has_peer = async || !query_peers(&node.config, channels).await.is_empty();
    eventually_async("the learner has stored the leader's address", has_peer).await;

    let mut search = Search { interrupted: Some((3, RESUME_ATTEMPTS)), ..Search::default() };
    for _ in 0..=RESUME_ATTEMPTS {
        assert!(search.try_peers(node, channels).await.is_err());
    }
    assert_eq!(search.interrupted, None);
    let has_state = async || Search::default().try_peers(node, channels).await.is_ok();
    eventually_async("the leader provides its state", has_state).await;
    fixture.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn backup_that_is_ahead_of_the_log_does_not_hide_an_older_one() {
    let root = tempfile::tempdir().unwrap();
    let backups = root.path().join("backups");
    let start_and_back_up = async |entries: u64| {
        let mut config = config(root.path().join(entries.to_string()), 1);
        config.backup_directory = Some(backups.clone());
        let node = RaftNode::start(config).await.unwrap();
        for _ in 0..entries {
            commit(&node).await;
        }
        let request = BackupRequest {
            directory: backups.clone(),
            created_at_ms: entries,
            program: "test".to_owned(),
            kept_max: 2,
            attachments: Vec::new(),
            is_manual: false,
            shared_disk: None,
        };
        node.back_up(request).await.unwrap();
        node
    };
    let node = start_and_back_up(1).await;
    start_and_back_up(10).await.shutdown().await;
    Search::default().try_backups(&node).await.unwrap();
    assert!(node.state.has_replacement());
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn purged_log_cannot_rebuild_the_state_without_an_intact_snapshot() {
    let root = tempfile::tempdir().unwrap();
    let node = RaftNode::start(config(root.path(), 1)).await.unwrap();
    let index = commit(&node).await;
    assert!(Search::default().has_own_snapshot(&node).await);

    node.raft.trigger().snapshot().await.unwrap();
    let is_purged = async || {
        node.raft.trigger().purge_log(index).await.unwrap();
        node.status().purged_index.is_some()
    };
    eventually_async("the log is purged", is_purged).await;
    assert!(Search::default().has_own_snapshot(&node).await);
    for (path, _) in node.raft.get_snapshot().await.unwrap().unwrap().snapshot.files() {
        std::fs::remove_file(path).unwrap();
    }
    assert!(!Search::default().has_own_snapshot(&node).await);
    node.shutdown().await;
}
