//! Disks that hang or are slow (P15).

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_raft::RaftNodeConfig;
use raftpool_store::Fault;
use raftpool_testkit::{assert_contains, eventually_async};
use tokio::sync::{Mutex, watch};
use tokio::time::sleep;

use crate::common::cluster::{Nodes, propose_with_retry, wait_stopped};
use crate::common::network::Network;
use crate::common::{batch, credit, credited};

/// Blocks the real writer threads while a lock is held.
#[derive(Default)]
struct Volume {
    log: Mutex<()>,
    state: Mutex<()>,
}

impl Fault for Volume {
    fn before_log_write(&self) -> io::Result<()> {
        drop(self.log.blocking_lock());
        Ok(())
    }

    fn before_state_write(&self) -> io::Result<()> {
        drop(self.state.blocking_lock());
        Ok(())
    }
}

/// A disk in simulated time whose `fsync` takes the given time.
#[derive(Default)]
struct SlowDisk(watch::Sender<Duration>);

impl Fault for SlowDisk {
    fn simulated_sync(&self) -> Option<BoxFuture<'static, ()>> {
        let duration = *self.0.borrow();
        Some(Box::pin(async move { sleep(duration).await }))
    }
}

async fn restart_on(nodes: &mut Nodes, id: u64, disk: Arc<dyn Fault>) {
    nodes.stop(id).await;
    nodes.try_start_with(RaftNodeConfig { fault: Some(disk), ..nodes.config(id) }).await.unwrap();
}

async fn restart_as_leader(nodes: &mut Nodes, id: u64, disk: Arc<dyn Fault>) {
    restart_on(nodes, id, disk).await;
    let node = nodes.get(id);
    eventually_async("it leads", async || node.transfer(id).await.is_ok()).await;
    propose_with_retry(&node, &batch(1)).await;
}

async fn blocked_leader_is_replaced_and_then_stops(part: fn(&Volume) -> &Mutex<()>, name: &str) {
    let mut nodes = Nodes::form(&[1, 2, 3]).await;
    nodes.adjust = |config| config.sync_stall_limit = Duration::from_secs(11);
    let volume = Arc::new(Volume::default());
    restart_as_leader(&mut nodes, 3, volume.clone()).await;
    let frozen = part(&volume).lock().await;
    let follower = nodes.get(1);
    propose_with_retry(&follower, &batch(2)).await;
    let is_replaced = async || follower.leadership().leader_id.is_some_and(|id| id != 3);
    eventually_async("another node leads", is_replaced).await;
    assert_eq!(nodes.get(3).status().stopped, None);
    propose_with_retry(&follower, &batch(3)).await;
    assert_contains(wait_stopped(&nodes.get(3)).await, name);
    assert_eq!([1, 2, 3].map(|sequence| credited(&follower, sequence)), [1; 3]);
    drop(frozen);
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_whose_log_blocks_is_replaced_and_then_stops() {
    blocked_leader_is_replaced_and_then_stops(|volume| &volume.log, "a write to the log").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_whose_state_blocks_is_replaced_and_then_stops() {
    blocked_leader_is_replaced_and_then_stops(|volume| &volume.state, "a write to the state").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn commit_check_fails_while_the_leader_cannot_complete_proposals() {
    let mut nodes = Nodes::form(&[1]).await;
    let volume = Arc::new(Volume::default());
    restart_as_leader(&mut nodes, 1, volume.clone()).await;
    nodes.adjust = |config| config.linearize_timeout = Duration::from_secs(1);
    let learner = nodes.start(2).await;
    nodes.add(&nodes.get(1), 2).await;
    let can_commit = async || learner.check_commit().await.is_ok();
    eventually_async("it can commit", can_commit).await;
    let frozen = volume.state.lock().await;
    let check = async {
        eventually_async("it has the batch", async || credited(&learner, 2) == 1).await;
        assert!(!can_commit().await);
        drop(frozen);
    };
    let second = batch(2);
    tokio::join!(propose_with_retry(&learner, &second), check);
    eventually_async("it can commit again", can_commit).await;
}

/// Forms a cluster that node 3 leads, and returns it with the leader's disk and that of the others.
async fn form_on_slow_disks() -> (Nodes, Arc<SlowDisk>, Arc<SlowDisk>) {
    let network = Network::new(Duration::from_millis(10));
    let rare_heartbeats = |config: &mut RaftNodeConfig| config.timing.heartbeat_ms = 500;
    let mut nodes = Nodes::form_on(&network, &[1, 2, 3], rare_heartbeats).await;
    let [own, others] = [(); 2].map(|()| Arc::new(SlowDisk::default()));
    restart_on(&mut nodes, 1, others.clone()).await;
    restart_on(&mut nodes, 2, others.clone()).await;
    restart_as_leader(&mut nodes, 3, own.clone()).await;
    sleep(Duration::from_secs(1)).await;
    (nodes, own, others)
}

#[tokio::test(start_paused = true)]
async fn leadership_moves_only_if_the_leaders_disk_alone_hangs() {
    let (mut nodes, own, others) = form_on_slow_disks().await;
    let follower = &nodes.get(1);
    let before = follower.leadership();

    // The disk is busy for longer than the stall limit, but each fsync ends.
    own.0.send_replace(Duration::from_secs(4));
    let paced = |sequence| async move {
        sleep(Duration::from_secs(sequence)).await;
        credit(follower, sequence).await.unwrap();
    };
    join_all((2..36).map(paced)).await;
    sleep(Duration::from_secs(8)).await;
    assert_eq!(follower.leadership(), before);

    let hang = async |disks: &[&SlowDisk], seconds, sequence| {
        let set = |duration| disks.iter().for_each(|disk| disk.0.send_modify(|it| *it = duration));
        set(Duration::from_secs(seconds));
        let recover = async {
            sleep(Duration::from_secs(1)).await;
            set(Duration::ZERO);
            sleep(Duration::from_secs(14)).await;
        };
        let batch = batch(sequence);
        tokio::join!(propose_with_retry(follower, &batch), recover);
    };
    hang(&[&own, &others], 9, 36).await;
    assert_eq!(follower.leadership(), before);
    hang(&[&own], 20, 37).await;
    assert!(follower.leadership().leader_id.is_some_and(|id| id != 3));
    assert!(nodes.all().all(|node| node.status().stopped.is_none()));
    nodes.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn stalled_leader_gives_way_only_to_voters_that_have_not_been_slow_for_ten_seconds() {
    let (mut nodes, own, others) = form_on_slow_disks().await;
    let follower = nodes.get(1);
    let is_replaced = || follower.leadership().leader_id.is_some_and(|id| id != 3);
    own.0.send_replace(Duration::from_secs(20));
    // This makes the others slow, but not stalled.
    others.0.send_replace(Duration::from_millis(2_500));
    let observe = async {
        sleep(Duration::from_millis(500)).await;
        own.0.send_replace(Duration::ZERO);
        others.0.send_replace(Duration::ZERO);
        sleep(Duration::from_secs(11)).await;
        assert!(!is_replaced());
        sleep(Duration::from_secs(7)).await;
        assert!(is_replaced());
    };
    let batch = batch(2);
    tokio::join!(propose_with_retry(&follower, &batch), observe);
    nodes.stop_all().await;
}
