//! Automatic finalization of a version that every member has supported for long enough.

use std::sync::Weak;
use std::time::Duration;

use futures_util::future::join_all;

use crate::monitor::every;
use crate::node::RaftNode;

/// Maximum interval between polls of the members.
const POLL_INTERVAL_MAX: Duration = Duration::from_secs(10);

/// Finalizes the newest version once every member has supported it for `after`. Runs until the node
/// stops.
///
/// The time is the members' own uptime, because a node cannot change its version without a restart.
/// A change of leader therefore does not postpone the finalization.
pub(crate) async fn run_auto_finalize(node: Weak<RaftNode>, after: Duration) {
    let interval = (after / 8).clamp(Duration::from_millis(50), POLL_INTERVAL_MAX);
    let mut ticks = every(interval);
    loop {
        ticks.tick().await;
        let Some(node) = node.upgrade().filter(|node| node.stop_reason().is_none()) else {
            return;
        };
        if !is_due(&node, after).await {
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

/// Returns whether this node is the leader and every member has, for `after`, supported a version
/// that is not finalized yet.
async fn is_due(node: &RaftNode, after: Duration) -> bool {
    let supported = node.config.command_version;
    let is_finalized = match node.finalized_version() {
        Ok(finalized) => finalized.version >= supported,
        Err(_) => true,
    };
    if is_finalized || !node.is_leader() {
        return false;
    }
    let members = node.members_here();
    let statuses = join_all(members.iter().map(|member| node.status_of(member))).await;
    statuses.into_iter().all(|status| {
        status.is_ok_and(|it| {
            it.command_version >= supported && Duration::from_millis(it.uptime_ms) >= after
        })
    })
}
