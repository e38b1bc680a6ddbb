//! Interface to node-local bans, implemented by the node. Cluster-wide bans are in the ledger.

pub(crate) mod admin;
pub(crate) mod blockers;
pub(crate) mod impose;
pub mod types;

use crate::foundation::node::types::NodeBan;

/// Bans known only to this process.
///
/// Methods are called on the network runtime, so they must respond from memory and never block.
pub trait LocalBans: Send + Sync + 'static {
    /// Returns the bans that apply only on this node.
    fn list(&self) -> Vec<NodeBan>;

    /// Lifts a worker ban that could not be stored in the ledger. Returns whether it existed.
    fn lift_worker(&self, miner: &str, worker: &str) -> bool;
}
