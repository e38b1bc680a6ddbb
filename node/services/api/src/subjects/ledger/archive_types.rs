//! Archive status and verification progress, for the admin socket.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Response of `GET /admin/v1/ledger/archive`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ArchiveStatus {
    /// The segments of all coins, oldest first for each coin.
    pub segments: Vec<ArchiveSegment>,
    /// One announcement for each coin whose first pruning is a few days away.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notices: Vec<String>,
}

/// One month of one coin's history.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ArchiveSegment {
    pub coin: String,
    /// Segment number, starting at 1 for each coin.
    pub number: u64,
    /// The UTC month, such as `2026-01`.
    pub month: String,
    /// `sealed`, `stored`, `pruning` or `pruned`.
    pub stage: String,
    /// Total size of the segment's files.
    pub size_bytes: u64,
    /// Hex-encoded hash that covers the segment's files and all earlier segments.
    pub hash: String,
    /// One message per file that is missing or damaged on this node.
    pub problems: Vec<String>,
}

/// Response of `GET /admin/v1/ledger/verify/progress`.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct VerifyProgress {
    /// The work done in the current phase of the latest verification.
    pub done: u64,
    /// The total work of that phase.
    pub total: u64,
}

/// Response of `GET /admin/v1/ledger/verify`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Verified {
    /// Digest of the verified ledger, in hexadecimal.
    pub digest: String,
    /// A description of each violated invariant; empty if all hold.
    pub violations: Vec<String>,
}
