//! Identifies the node that produced an admin response.

use raftpool_ledger::cluster::Leadership;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The node that produced a response, and its view of the cluster.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
pub struct Source {
    /// ID of the responding node.
    pub node_id: u64,
    /// ID of the leader, if known.
    pub leader_id: Option<u64>,
    /// Current Raft term.
    pub term: u64,
    /// Whether the response includes everything committed before the request. If no leader confirms
    /// this, the data may be stale.
    pub is_current: bool,
}

impl Source {
    pub(crate) fn new(leadership: Leadership, is_current: bool) -> Self {
        let Leadership { node_id, term, leader_id } = leadership;
        Self { node_id, leader_id, term, is_current }
    }
}
