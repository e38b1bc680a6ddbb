//! Rejects peers that are older than the previous release.
//!
//! Only a node's status tells its version. While a member's latest status is too old, this node
//! rejects all of its calls but `Status`, and sends it no votes, entries or snapshots.

use raftpool_ledger::RELEASE_MIN;

use crate::failover::peers::Peers;
use crate::network::peer::StatusResponse;

/// Returns why a node is rejected and what to do, if its release is too old.
pub(crate) fn outdated_reason(
    node_id: u64,
    command_version: u32,
    version_min: u32,
) -> Option<String> {
    (command_version < version_min).then(|| {
        format!(
            "node {node_id} runs a release older than {RELEASE_MIN}, which cannot work with this \
             cluster: install the cluster's newest release on node {node_id}"
        )
    })
}

impl Peers {
    /// Records the version in a member's status, and logs when that member becomes outdated.
    pub(crate) fn record_version(&self, node_id: u64, status: &StatusResponse, version_min: u32) {
        let reason = outdated_reason(node_id, status.command_version, version_min);
        self.record(node_id, |peer| {
            if let (Some(reason), None) = (&reason, &peer.outdated_reason) {
                tracing::error!(node = node_id, reason, "peer is rejected");
            }
            peer.outdated_reason = reason;
        });
    }

    /// Fails with the reason if the member's latest status was too old.
    pub(crate) fn check_version(&self, node_id: u64) -> Result<(), String> {
        self.read(node_id, |peer| peer.outdated_reason.clone()).flatten().map_or(Ok(()), Err)
    }
}
