//! Standalone node tests: proposals, reads, watching, restarts and failures.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::common::cluster::{wait_purged, wait_stopped};
use crate::common::*;
use futures_util::StreamExt;
use futures_util::future::join_all;
use raftpool_ledger::cluster::{ClusterEvent, ProposeError};
use raftpool_ledger::command::Command;
use raftpool_ledger::testing::{change_settings, sample_settings};
use raftpool_ledger::{Cluster, Outcome};
use raftpool_raft::{LogPolicy, RaftNode, RaftNodeConfig, RaftNodeError, Role};
use raftpool_store::Fault;
use raftpool_testkit::{assert_contains, eventually_async};

const DEADLINE: Duration = Duration::from_secs(30);

/// Applies the standalone deadline, which is shorter than a cluster's.
async fn with_deadline<T>(wait: impl Future<Output = T>) -> T {
    tokio::time::timeout(DEADLINE, wait).await.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn proposed_command_is_applied_and_read_back() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    assert!(node.leadership().is_leader());
    init_ledger(&node).await;
    let committed = credit(&node, 1).await.unwrap();
    assert_one_credited(&committed);
    assert_eq!(committed.term, node.leadership().term);
    assert!(node.linearize().await.unwrap() >= committed.index);
    assert_eq!(credited(&node, 1), 1);
    let again = credit(&node, 1).await.unwrap();
    assert_eq!(again.outcome, committed.outcome);
    assert_eq!(summary(&node).1, 1);

    let status = node.status();
    assert_eq!(status.role, Role::Leader);
    assert_eq!(status.voters, [1]);
    assert_eq!(status.proposals.committed, 3);
    assert_eq!(status.in_flight, 0);
    assert!(status.log.sync.count >= 3 && status.log.entries >= 3, "{status:?}");
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn restarted_node_keeps_its_ledger_and_detects_duplicate_batches() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    init_ledger(&node).await;
    credit_up_to(&node, 20).await;
    let before = summary(&node);
    let term = node.leadership().term;
    node.shutdown().await;
    assert_eq!(node.status().role, Role::Stopped);
    let error = credit(&node, 21).await.unwrap_err();
    assert!(matches!(error, ProposeError::Stopped(_)), "{error}");
    assert!(node.linearize().await.is_err());

    // The directory must be released even though the old handle still exists.
    let restarted = start(directory.path()).await;
    assert_eq!(summary(&restarted), before);
    assert!(restarted.leadership().term > term);
    assert_eq!(credit(&restarted, 7).await.unwrap().outcome, Outcome::AlreadyCredited);
    let next = credit(&restarted, 21).await.unwrap();
    assert_one_credited(&next);
    restarted.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn state_that_was_lost_is_replayed_from_the_log() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    init_ledger(&node).await;
    credit_up_to(&node, 20).await;
    let before = summary(&node);
    node.shutdown().await;
    // Simulate a power failure that loses all unsynced writes.
    std::fs::remove_dir_all(directory.path().join("state")).unwrap();
    let restarted = start(directory.path()).await;
    assert_eq!(summary(&restarted), before);
    restarted.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn watcher_receives_current_state_then_applied_indexes() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    init_ledger(&node).await;
    let mut events = node.watch();
    let first = events.next().await.unwrap();
    assert!(matches!(first, ClusterEvent::Leadership(leadership) if leadership.is_leader()));
    let second = events.next().await.unwrap();
    let ClusterEvent::Applied { index: present } = second else { panic!("{second:?}") };
    let mut last = present;
    for sequence in 1..=30 {
        last = credit(&node, sequence).await.unwrap().index;
    }
    let mut next = async || tokio::time::timeout(DEADLINE, events.next()).await.unwrap();
    let mut seen = present;
    while seen < last {
        match next().await.unwrap() {
            ClusterEvent::Applied { index } => {
                assert!(index > seen);
                seen = index;
            }
            ClusterEvent::Leadership(leadership) => assert!(leadership.is_leader()),
        }
    }
    node.shutdown().await;
    while next().await.is_some() {}
}

#[tokio::test(flavor = "multi_thread")]
async fn command_no_node_could_apply_is_not_accepted() {
    let directory = tempfile::tempdir().unwrap();
    let (mut config, fatal) = config(directory.path());
    config.command_bytes_max = 2_000;
    let node = RaftNode::start(config).await.unwrap();
    let good = command(change_settings(sample_settings()));
    let too_large = Command { author: "x".repeat(2_000), ..good.clone() };
    for bad in [Command { format: 77, ..good.clone() }, Command { body: None, ..good }, too_large] {
        let error = node.propose(bad).await.unwrap_err();
        assert!(matches!(error, ProposeError::NotAccepted(_)), "{error}");
    }
    init_ledger(&node).await;
    assert!(fatal.lock().unwrap().is_empty());
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn directory_of_another_node_or_in_use_is_rejected() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    let error = RaftNode::start(config(directory.path()).0).await.err().unwrap();
    assert!(matches!(error, RaftNodeError::Store(_)), "{error}");
    node.shutdown().await;
    let mut other = config(directory.path()).0;
    other.identity.node_id = 2;
    let error = RaftNode::start(other).await.err().unwrap();
    assert_contains(std::error::Error::source(&error).unwrap(), "node 1");
    start(directory.path()).await.shutdown().await;
}

/// A disk that fails or hangs on demand.
#[derive(Default)]
struct FaultyDisk {
    fails: AtomicBool,
    hangs: AtomicBool,
    state_fails: AtomicBool,
}

impl Fault for FaultyDisk {
    fn before_log_sync(&self) -> io::Result<()> {
        while self.hangs.load(Ordering::SeqCst) {
            std::thread::yield_now();
        }
        if self.fails.load(Ordering::SeqCst) {
            Err(io::Error::other("input/output error"))
        } else {
            Ok(())
        }
    }

    fn before_state_write(&self) -> io::Result<()> {
        if self.state_fails.load(Ordering::SeqCst) {
            Err(io::Error::other("input/output error"))
        } else {
            Ok(())
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn disk_failure_stops_the_node_with_a_reason() {
    let switches: [fn(&FaultyDisk) -> &AtomicBool; 2] =
        [|disk| &disk.fails, |disk| &disk.state_fails];
    for fails in switches {
        let directory = tempfile::tempdir().unwrap();
        let (mut config, fatal) = config(directory.path());
        let disk = Arc::new(FaultyDisk::default());
        config.fault = Some(disk.clone());
        let node = RaftNode::start(config).await.unwrap();
        init_ledger(&node).await;
        credit(&node, 1).await.unwrap();
        fails(&disk).store(true, Ordering::SeqCst);
        let during = credit(&node, 2).await.unwrap_err();
        assert!(matches!(during, ProposeError::Stopped(_)), "{during}");
        fails(&disk).store(false, Ordering::SeqCst);
        let after = credit(&node, 3).await.unwrap_err();
        assert!(matches!(&after, ProposeError::Stopped(why) if why.contains("input/output")));
        assert_eq!(fatal.lock().unwrap().len(), 1, "told once");
        assert!(!node.leadership().is_leader());
        assert!(node.status().stopped.is_some());
        assert_eq!(credited(&node, 1), 1, "what was acknowledged can still be read");
        node.shutdown().await;

        let node = start(directory.path()).await;
        assert_eq!(credited(&node, 1), 1);
        assert_eq!(credited(&node, 3), 0);
        let again = credit(&node, 2).await.unwrap().outcome;
        assert!(!matches!(again, Outcome::Rejected(_)), "{again:?}");
        assert_eq!(credited(&node, 2), 1);
        node.shutdown().await;
    }
}

/// Starts a node with a short proposal timeout, and makes its disk hang.
async fn start_with_hanging_disk(mut config: RaftNodeConfig) -> (Arc<RaftNode>, Arc<FaultyDisk>) {
    // The first proposal must not time out, so it is made before the timeout is shortened.
    let node = start(&config.data_directory).await;
    init_ledger(&node).await;
    node.shutdown().await;
    let disk = Arc::new(FaultyDisk::default());
    config.fault = Some(disk.clone());
    config.propose_timeout = Duration::from_secs(1);
    let node = RaftNode::start(config).await.unwrap();
    disk.hangs.store(true, Ordering::SeqCst);
    (node, disk)
}

async fn release_disk_and_shut_down(node: &RaftNode, disk: &FaultyDisk) {
    disk.hangs.store(false, Ordering::SeqCst);
    let is_idle = async || node.status().in_flight == 0;
    with_deadline(eventually_async("none is in flight", is_idle)).await;
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn hanging_disk_makes_outcomes_unknown_and_rejects_overload() {
    let directory = tempfile::tempdir().unwrap();
    let (mut config, _) = config(directory.path());
    config.in_flight_max = 4;
    let (node, disk) = start_with_hanging_disk(config).await;
    let (first, second) = join_all((1..=8).map(|sequence| credit(&node, sequence)))
        .await
        .into_iter()
        .map(Result::unwrap_err)
        .partition::<Vec<_>, _>(|error| matches!(error, ProposeError::Unknown(_)));
    assert_eq!((first.len(), second.len()), (4, 4), "{first:?} {second:?}");
    for error in second {
        assert!(matches!(&error, ProposeError::NotAccepted(why) if why.starts_with("overloaded")));
    }
    // Timed-out proposals are still in memory, so they still count as in flight.
    assert_eq!(node.status().in_flight, 4);
    release_disk_and_shut_down(&node, &disk).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn hanging_disk_stops_the_node() {
    let directory = tempfile::tempdir().unwrap();
    let (mut config, fatal) = config(directory.path());
    config.sync_stall_limit = Duration::from_secs(3);
    let (node, disk) = start_with_hanging_disk(config).await;
    credit(&node, 1).await.unwrap_err();
    with_deadline(wait_stopped(&node)).await;
    let is_reported = async || !fatal.lock().unwrap().is_empty();
    with_deadline(eventually_async("the failure is reported", is_reported)).await;
    assert!(fatal.lock().unwrap()[0].contains("the disk is stalled"));
    release_disk_and_shut_down(&node, &disk).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn log_stays_bounded_and_purging_loses_no_state() {
    let directory = tempfile::tempdir().unwrap();
    let (mut config, _) = config(directory.path());
    config.log_policy = LogPolicy {
        snapshot_entries: 50,
        snapshot_bytes: u64::MAX,
        entries_kept: 20,
        check_interval: Duration::from_millis(5),
    };
    let node = RaftNode::start(config.clone()).await.unwrap();
    init_ledger(&node).await;
    credit_up_to(&node, 400).await;
    with_deadline(wait_purged(&node, 250)).await;
    with_deadline(eventually_async("the log is short", async || node.status().log.entries < 150))
        .await;
    let before = summary(&node);
    node.shutdown().await;
    let node = RaftNode::start(config).await.unwrap();
    assert_eq!(summary(&node), before);
    assert_eq!(credit(&node, 400).await.unwrap().outcome, Outcome::AlreadyCredited);
    assert_eq!(credited(&node, 3), 1);
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_proposals_share_syncs() {
    let directory = tempfile::tempdir().unwrap();
    let (mut config, _) = config(directory.path());
    let disk = Arc::new(FaultyDisk::default());
    config.fault = Some(disk.clone());
    config.propose_timeout = DEADLINE;
    let node = RaftNode::start(config).await.unwrap();
    init_ledger(&node).await;
    let before = node.status().log.sync.count;
    // Delay the first sync. Otherwise a fast disk could sync each proposal separately.
    disk.hangs.store(true, Ordering::SeqCst);
    let release = async {
        let is_queued = async || node.status().last_log_index >= Some(500);
        eventually_async("the proposals are queued", is_queued).await;
        disk.hangs.store(false, Ordering::SeqCst);
    };
    let proposals = join_all((1..=500).map(|sequence| node.propose(batch(sequence))));
    let (outcomes, ()) = tokio::join!(proposals, release);
    assert!(outcomes.iter().all(Result::is_ok));
    let syncs = node.status().log.sync.count - before;
    assert!(syncs < 250, "{syncs} syncs for 500 proposals");
    assert_eq!(summary(&node).1, 500);
    node.shutdown().await;
}

/// Not a `tokio::test`, because the deadlock under test would block the runtime's threads forever.
#[test]
fn polling_status_does_not_block_proposals() {
    let directory = tempfile::tempdir().unwrap();
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let node = runtime.block_on(async {
        let node = start(directory.path()).await;
        init_ledger(&node).await;
        node
    });
    let is_over = Arc::new(AtomicBool::new(false));
    for _ in 0..2 {
        let node = node.clone();
        let is_over = is_over.clone();
        std::thread::spawn(move || {
            while !is_over.load(Ordering::Relaxed) {
                assert_eq!(node.status().leadership.node_id, 1);
            }
        });
    }
    let (done, progress) = std::sync::mpsc::channel();
    let proposing = node.clone();
    runtime.spawn(async move {
        for sequence in 1..=2_000 {
            credit(&proposing, sequence).await.unwrap();
            done.send(()).unwrap();
        }
    });
    // The deadline applies per proposal, because a busy machine is slow but still makes progress.
    let ended = (1..=2_000).try_for_each(|_| progress.recv_timeout(DEADLINE));
    is_over.store(true, Ordering::Relaxed);
    if ended.is_ok() {
        runtime.block_on(node.shutdown());
    }
    runtime.shutdown_background();
    assert_eq!(ended, Ok(()), "the node stands still");
}
