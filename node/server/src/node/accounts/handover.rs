//! Transfers leadership to a voter that has the accounts key if this node leads without it, because
//! only the leader sends notifications. A node that has the key never transfers, so leadership
//! cannot flap.

use std::sync::Arc;
use std::time::Duration;

use raftpool_alarms::AlarmKind;
use raftpool_api::ClusterControl;
use raftpool_api::cluster::types::ClusterNode;
use raftpool_ledger::Cluster;
use raftpool_raft::RaftNode;
use tokio::sync::watch;

use super::keys::KeyStatus;

/// Interval between checks. It exceeds the interval at which a node checks its own key, so that a
/// successor's report is never older than the reason for the transfer.
const INTERVAL: Duration = Duration::from_secs(7);

/// Never returns.
pub(in crate::node) async fn run(
    raft: Arc<RaftNode>,
    control: Arc<dyn ClusterControl>,
    key_status: watch::Receiver<KeyStatus>,
) {
    let mut was_missing = false;
    loop {
        tokio::time::sleep(INTERVAL).await;
        let is_missing = key_status.borrow().problem.is_some();
        if std::mem::replace(&mut was_missing, is_missing)
            && is_missing
            && raft.leadership().is_leader()
        {
            let status = control.status().await;
            let others = status.nodes.iter().filter(|node| node.id != status.node_id);
            for node_id in others.filter(|node| has_key(node)).map(|node| node.id) {
                match raft.transfer(node_id).await {
                    Ok(()) => {
                        tracing::warn!(node_id, "leadership moved to a node with the accounts key");
                        break;
                    }
                    Err(error) => tracing::warn!(node_id, %error, "leadership transfer failed"),
                }
            }
        }
    }
}

fn has_key(node: &ClusterNode) -> bool {
    let is_available = node.is_voter && node.serving && node.drain_phase.is_none();
    is_available && node.vitals.is_some() && node.fault(AlarmKind::AccountsKey).is_none()
}
