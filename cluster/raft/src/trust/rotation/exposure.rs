//! Remembers that a removed or restricted member's host may have the key of a trusted CA.
//!
//! The entry that changes the membership also names the CA, so no interruption separates the two.
//! Nothing clears that mark: it ceases to matter when the CA is no longer trusted.

use std::collections::BTreeMap;

use openraft::ChangeMembers;
use raftpool_store::{PoolNode, StoredMembership};

use crate::node::RaftNode;

impl RaftNode {
    /// Returns whether this node still trusts a CA whose key a removed or restricted member may have.
    pub fn is_authority_exposed(&self) -> bool {
        let Some(certificates) = &self.certificates else {
            return false;
        };
        let (stored, material) = (self.stored_membership(), certificates.current());
        let mut exposed = stored.membership().nodes().filter_map(|(_, it)| it.exposed_authority);
        exposed.any(|authority| material.trust.fingerprints().any(|it| it == authority))
    }

    /// Adds the mark to the leader's `change`, which removes or restricts the member `node_id`.
    ///
    /// Only a mining-only node is known to lack the key. Any other may be down, or may lie.
    pub(crate) fn with_exposure(
        &self,
        stored: &StoredMembership,
        node_id: u64,
        change: ChangeMembers<u64, PoolNode>,
    ) -> ChangeMembers<u64, PoolNode> {
        let own_id = self.config.identity.node_id;
        let node = |id| stored.membership().get_node(&id);
        let (Some(certificates), Some(own)) = (&self.certificates, node(own_id)) else {
            return change;
        };
        if node(node_id).is_some_and(|it| it.is_mining_only) {
            return change;
        }
        // A rotation that retires the newest CA retires all earlier ones too.
        let exposed_authority = certificates.current().trust.fingerprints().next_back();
        let marked = BTreeMap::from([(own_id, PoolNode { exposed_authority, ..own.clone() })]);
        ChangeMembers::Batch(vec![ChangeMembers::SetNodes(marked), change])
    }
}
