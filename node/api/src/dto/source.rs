//! Where an answer to an operator comes from.

use raftpool_ledger::cluster::Leadership;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Where an answer comes from.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
pub struct Source {
    /// The node that answers.
    pub node_id: u64,
    /// The leader, when known.
    pub leader_id: Option<u64>,
    /// The current term.
    pub term: u64,
    /// Whether the answer has everything that was committed before it was asked for; when no
    /// leader confirms that, it may be old.
    pub is_current: bool,
}

impl Source {
    pub(crate) fn new(leadership: Leadership, is_current: bool) -> Self {
        let Leadership {
            node_id,
            term,
            leader_id,
        } = leadership;
        Self {
            node_id,
            leader_id,
            term,
            is_current,
        }
    }
}
