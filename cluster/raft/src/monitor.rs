//! A node's background tasks: triggering heartbeats, publishing leadership, detecting a consensus
//! failure, and compacting the log.

use std::sync::Arc;
use std::time::Duration;

use openraft::errors::Fatal;
use openraft::type_config::async_runtime::watch::WatchReceiver;
use openraft::{RaftMetrics, ServerState};
use raftpool_ledger::cluster::Leadership;
use raftpool_store::{FailStop, LogStore, Store, TypeConfig};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{Interval, MissedTickBehavior};

use crate::config::{LogPolicy, RaftNodeConfig};
use crate::node::Raft;

/// Spawns the tasks. They must be stopped before the store is closed.
pub(crate) fn spawn(
    config: &RaftNodeConfig,
    raft: &Raft,
    store: &Store,
    leadership: watch::Sender<Leadership>,
) -> Vec<JoinHandle<()>> {
    let fail_stop = store.fail_stop().clone();
    let interval = Duration::from_millis(config.timing.heartbeat_ms);
    vec![
        tokio::spawn(send_heartbeats(raft.clone(), interval)),
        tokio::spawn(publish_leadership(raft.clone(), fail_stop.clone(), leadership)),
        tokio::spawn(compact_log(raft.clone(), store.log(), fail_stop, config.log_policy)),
    ]
}

/// Returns an interval that ticks immediately and then once per `period`, without catching up on
/// missed ticks.
pub(crate) fn every(period: Duration) -> Interval {
    let mut interval = tokio::time::interval(period);
    interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
    interval
}

/// Returns the leadership according to openraft's metrics.
pub(crate) fn leadership_of(metrics: &RaftMetrics<TypeConfig>) -> Leadership {
    let leader_id = match metrics.running_state {
        Ok(()) => metrics.current_leader,
        Err(_) => None,
    };
    Leadership { node_id: metrics.id, term: metrics.current_term, leader_id }
}

async fn publish_leadership(
    raft: Raft,
    fail_stop: Arc<FailStop>,
    leadership: watch::Sender<Leadership>,
) {
    let mut metrics = raft.metrics();
    let mut previous_leader = None;
    let stopped = loop {
        let (current, running) = {
            let metrics = metrics.borrow_watched();
            (leadership_of(&metrics), metrics.running_state.clone())
        };
        leadership.send_if_modified(|known| {
            let changed = *known != current;
            if changed {
                previous_leader = known.leader_id.or(previous_leader);
                log_leadership(current, previous_leader);
                *known = current;
            }
            changed
        });
        if running.is_err() {
            break running;
        }
        if metrics.changed().await.is_err() {
            // A panic closes the metrics without a last update. Any request returns the cause.
            break raft.with_raft_state(|_| ()).await;
        }
    };
    match stopped {
        Ok(()) | Err(Fatal::Stopped) => {}
        Err(fatal) => fail_stop.trip(&format!("consensus has stopped: {fatal}")),
    }
}

fn log_leadership(current: Leadership, previous_leader: Option<u64>) {
    let Leadership { node_id, term, leader_id } = current;
    match leader_id {
        None => tracing::info!(term, previous_leader, "no leader is known"),
        Some(leader) if leader == node_id => {
            tracing::info!(term, leader, previous_leader, "this node is the leader");
        }
        Some(leader) => tracing::info!(term, leader, previous_leader, "another node is the leader"),
    }
}

/// Triggers a heartbeat every `interval`. openraft's own timer is too slow, because its interval
/// is also the timeout of a heartbeat.
async fn send_heartbeats(raft: Raft, interval: Duration) {
    let mut interval = every(interval);
    let metrics = raft.metrics();
    loop {
        interval.tick().await;
        let is_leader = metrics.borrow_watched().state == ServerState::Leader;
        if is_leader && raft.trigger().heartbeat().await.is_err() {
            return;
        }
    }
}

/// Triggers snapshots. After each one, openraft purges the entries that the policy does not retain.
async fn compact_log(raft: Raft, log: LogStore, fail_stop: Arc<FailStop>, policy: LogPolicy) {
    let mut interval = every(policy.check_interval);
    let mut bytes_before = log.appended_bytes();
    let mut requested_index = None;
    loop {
        interval.tick().await;
        let (applied, covered) = {
            let metrics = raft.metrics();
            let metrics = metrics.borrow_watched();
            let next = |log_id: Option<raftpool_store::LogId>| {
                log_id.map_or(0, |log_id| log_id.index() + 1)
            };
            (next(metrics.last_applied), next(metrics.snapshot))
        };
        // A requested snapshot is in progress until it covers the entries that were applied at the
        // time.
        if requested_index.is_some_and(|requested_index| covered < requested_index) {
            continue;
        }
        requested_index = None;
        let bytes = log.appended_bytes();
        let is_due = applied - covered.min(applied) >= policy.snapshot_entries
            || bytes - bytes_before >= policy.snapshot_bytes;
        // A snapshot of damaged data would fail and stop the node.
        if is_due && applied > covered && fail_stop.damage().is_none() {
            tracing::info!(applied, covered, "creating a snapshot");
            if raft.trigger().snapshot().await.is_err() {
                return;
            }
            (requested_index, bytes_before) = (Some(applied), bytes);
        }
    }
}

#[cfg(test)]
mod tests {
    use raftpool_testkit::eventually_async;

    use super::*;
    use crate::{RaftNode, testing};

    #[tokio::test(flavor = "multi_thread")]
    async fn panic_in_consensus_stops_the_node() {
        let directory = tempfile::tempdir().unwrap();
        let mut config = testing::config(directory.path(), 1);
        config.on_fatal = Arc::new(|_| {});
        let node = RaftNode::start(config).await.unwrap();
        node.raft.with_raft_state::<_, ()>(|_| panic!("a defect")).await.unwrap_err();
        eventually_async("the node stops", async || node.fail_stop.reason().is_some()).await;
        node.shutdown().await;
    }
}
