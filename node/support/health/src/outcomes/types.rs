//! The outcomes in a node's report.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Downtime;

/// What has recently become of one coin's work on a node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Outcomes {
    /// Shares accepted in the last five minutes.
    pub accepted_shares: u64,
    /// Shares rejected in that time, on connections that have had one accepted.
    pub rejected_shares: u64,
    /// Mean response time of those accepted shares.
    pub response_ms: u64,
    /// The most common reason of the latest rejections.
    pub reject_reason: Option<String>,
    /// Set while the node rejects too many shares.
    pub rejected: Option<Loss>,
    /// Set while it responds too slowly.
    pub delayed: Option<Loss>,
    /// Set while it rejects every share of most of its miners.
    pub failing: Option<Loss>,
    /// Set while most of its miners send no shares to any node.
    pub vanished: Option<Loss>,
    /// The whole pool's blocks; null if the node cannot read its ledger, or is mining-only.
    pub blocks: Option<RecentBlocks>,
    /// When the node admitted no miners; null if it is mining-only.
    pub downtime: Option<Downtime>,
}

/// A loss of work on one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Loss {
    /// The affected part of the node's work or shares.
    pub percent: u64,
    /// The proven hashrate behind the evidence, in hashes per second.
    pub hashrate: u64,
}

/// The pool's newest blocks, up to 100.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecentBlocks {
    /// Number of blocks.
    pub found: u64,
    /// Number of those that are orphaned.
    pub orphaned: u64,
    /// Thousandths of the blocks that the work in the same time finds on average.
    pub expected_milli: u64,
    /// Set while too many are orphaned.
    pub orphan_run: Option<OrphanRun>,
}

/// The newest blocks that were submitted in time, of which implausibly many are orphaned.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrphanRun {
    /// Number of blocks.
    pub blocks: u64,
    /// Number of those that are orphaned.
    pub orphaned: u64,
    /// Why the newest was orphaned.
    pub reason: String,
}
