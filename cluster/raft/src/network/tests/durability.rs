//! Tests that a response which the leader counts as a replica is sent only once the data is on disk
//! (P1).

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use openraft::raft::AppendEntriesRequest;
use openraft::type_config::async_runtime::watch::WatchReceiver;
use raftpool_ledger::testing::{change_settings, sample_settings};
use raftpool_ledger::{Cluster, compose};
use raftpool_testkit::eventually_async;
use tokio::time::timeout;

use super::fixture::{DEADLINE, NO_RESPONSE_WAIT, SlowDisk, TestCluster};
use crate::network::snapshot;

#[tokio::test(flavor = "multi_thread")]
async fn skipped_snapshot_is_acknowledged_only_after_the_log_is_durable() {
    let mut fixture = TestCluster::single_node().await;
    let disk = Arc::new(SlowDisk::default());
    fixture.start_on(2, Vec::new(), Some(disk.clone())).await;
    let leader = fixture.nodes[&1].clone();
    let learner = fixture.nodes[&2].clone();
    let address = fixture.address(2);
    leader.add_learner(2, &address).await.unwrap();
    let metrics = || leader.raft.metrics().borrow_watched().clone();
    let is_current = async || {
        let metrics = metrics();
        metrics.replication.unwrap()[&2] == metrics.last_applied
    };
    eventually_async("the learner has caught up", is_current).await;

    let stalled = disk.0.lock().await;
    let command = compose("test", 1, change_settings(sample_settings()));
    let index = leader.propose(command).await.unwrap().index;
    let has_entry = async || learner.raft.metrics().borrow_watched().last_log_index >= Some(index);
    eventually_async("the learner has the entry in memory", has_entry).await;
    leader.raft.trigger().snapshot().await.unwrap();
    let is_covered = async || metrics().snapshot.map(|last| last.index()) >= Some(index);
    eventually_async("a snapshot covers the entry", is_covered).await;
    let files = leader.raft.get_snapshot().await.unwrap().unwrap();

    // The learner is notified that the entry is committed while its own fsync is still running.
    let vote = metrics().vote;
    let last = files.meta.last_log_id;
    let mut heartbeat = pin!(learner.raft.append_entries(AppendEntriesRequest {
        vote,
        prev_log_id: last,
        entries: Vec::new(),
        leader_commit: last,
    }));
    assert!(timeout(Duration::ZERO, &mut heartbeat).await.is_err());

    let channels = leader.channels.as_ref().unwrap();
    let outgoing =
        snapshot::Outgoing { files: files.snapshot, bytes_per_second: 1 << 30, fail_stop: None };
    let sent = snapshot::send(channels, (2, &address), &vote, outgoing);
    let mut sent = pin!(sent);
    let early = timeout(NO_RESPONSE_WAIT, &mut sent).await;
    drop(stalled);
    assert!(early.is_err(), "acknowledged before the fsync: {early:?}");
    assert_eq!(timeout(DEADLINE, sent).await.unwrap().unwrap(), vote);
    fixture.shutdown().await;
}
