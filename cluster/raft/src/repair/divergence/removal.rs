//! Detects a node's removal from the membership that it or a peer knows.

use std::collections::BTreeSet;

use openraft::RaftMetrics;
use raftpool_store::TypeConfig;

use crate::membership::change::ids_up_to;
use crate::network::peer;

/// One node's view of the membership.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct MembershipView {
    /// Index of the membership entry, or 0 if there is none.
    index: u64,
    applied_index: u64,
    /// The highest ID that any member has ever had.
    ids_up_to: u64,
    ids: BTreeSet<u64>,
}

impl MembershipView {
    pub(crate) fn from_metrics(metrics: &RaftMetrics<TypeConfig>) -> Self {
        let stored = &metrics.membership_config;
        let nodes = || stored.membership().nodes();
        Self {
            index: stored.log_id().map_or(0, |log_id| log_id.index()),
            applied_index: metrics.last_applied.map_or(0, |log_id| log_id.index()),
            ids_up_to: ids_up_to(nodes()),
            ids: nodes().map(|(node_id, _)| *node_id).collect(),
        }
    }

    pub(crate) fn from_status(status: &peer::StatusResponse) -> Self {
        Self {
            index: status.members_index,
            applied_index: status.applied_index,
            ids_up_to: status.ids_up_to,
            ids: status.members.iter().map(|member| member.node_id).collect(),
        }
    }

    /// Returns the index of an entry at or before which `node_id` was removed.
    ///
    /// IDs are assigned in ascending order and never reused, so a missing ID that is at most
    /// `ids_up_to` is missing permanently. An uncommitted membership proves nothing, because it may
    /// be rolled back.
    pub(crate) fn removal_of(&self, node_id: u64) -> Option<u64> {
        let is_committed = self.index > 0 && self.applied_index >= self.index;
        let was_assigned = self.ids_up_to >= node_id;
        let is_missing = !self.ids.is_empty() && !self.ids.contains(&node_id);
        (is_committed && was_assigned && is_missing).then_some(self.index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn known(ids: &[u64], ids_up_to: u64, index: u64, applied_index: u64) -> MembershipView {
        MembershipView { index, applied_index, ids_up_to, ids: ids.iter().copied().collect() }
    }

    #[test]
    fn removal_requires_a_committed_membership_without_an_assigned_id() {
        let removal = |known: MembershipView| known.removal_of(3);
        assert_eq!(removal(known(&[1, 2], 3, 30, 30)), Some(30));
        assert_eq!(removal(known(&[1, 2, 4], 4, 30, 50)), Some(30));
        assert_eq!(removal(known(&[1, 2, 3], 3, 30, 30)), None);
        assert_eq!(removal(known(&[1, 2], 3, 30, 29)), None, "not committed");
        assert_eq!(removal(known(&[1, 2], 2, 30, 30)), None, "not yet added");
        assert_eq!(removal(known(&[], 3, 30, 30)), None, "says nothing");
        assert_eq!(removal(known(&[1, 2], 3, 0, 30)), None, "changed meanwhile");
    }
}
