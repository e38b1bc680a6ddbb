//! Automatic finalization of a version that every member has supported for long enough.

use std::sync::Weak;
use std::time::Duration;

use tokio::time::Instant;

use crate::monitor::every;
use crate::node::RaftNode;

/// Maximum interval between polls of the members.
const POLL_INTERVAL_MAX: Duration = Duration::from_secs(10);

/// Finalizes the newest version once every member has supported it for `after`. Runs until the node
/// stops.
///
/// The timer runs only while this node is the leader, and restarts after any poll in which a member
/// does not confirm support.
pub(crate) async fn run_auto_finalize(node: Weak<RaftNode>, after: Duration) {
    let interval = (after / 8).clamp(Duration::from_millis(50), POLL_INTERVAL_MAX);
    let mut ticks = every(interval);
    let mut supported_since: Option<Instant> = None;
    loop {
        ticks.tick().await;
        let Some(node) = node.upgrade().filter(|node| node.stop_reason().is_none()) else {
            return;
        };
        if !is_supported_by_all(&node).await {
            supported_since = None;
            continue;
        }
        let since = *supported_since.get_or_insert_with(Instant::now);
        if since.elapsed() < after {
            continue;
        }
        let supported = node.config.command_version;
        let author = format!("node {}", node.config.identity.node_id);
        let reason = format!(
            "every member has supported this version for {}",
            raftpool_ledger::text::duration(after.as_secs().saturating_mul(1_000))
        );
        if let Err(error) = node.finalize(supported, &author, &reason).await {
            tracing::warn!(%error, "cannot finalize the command version; retrying");
        }
    }
}

/// Returns whether this node is the leader and every member supports a version that is not
/// finalized yet.
async fn is_supported_by_all(node: &RaftNode) -> bool {
    let supported = node.config.command_version;
    let is_finalized = match node.finalized_version() {
        Ok(finalized) => finalized.version >= supported,
        Err(_) => true,
    };
    node.is_leader() && !is_finalized && node.finalization_blocker(supported).await.is_none()
}
