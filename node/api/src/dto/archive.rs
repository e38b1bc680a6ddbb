//! The archive and the progress of a verification, for the admin socket.

use serde::{Deserialize, Serialize};

/// The response of `GET /admin/v1/ledger/archive`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ArchiveStatus {
    /// The segments of all coins, oldest first for each coin.
    pub segments: Vec<ArchiveSegment>,
}

/// One month of one coin's history.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ArchiveSegment {
    /// The coin's name.
    pub coin: String,
    /// The segment's number, from 1 for each coin.
    pub number: u64,
    /// The UTC month, such as `2026-01`.
    pub month: String,
    /// `sealed`, `stored`, `pruning` or `pruned`.
    pub stage: String,
    /// The total size of its files.
    pub size_bytes: u64,
    /// Its hash, which covers its files and all earlier segments, in hexadecimal.
    pub hash: String,
    /// One message for each of its files that is missing or damaged on this node.
    pub problems: Vec<String>,
}

/// The response of `GET /admin/v1/ledger/verify/progress`.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct VerifyProgress {
    /// The work done in the current phase of the latest verification.
    pub done: u64,
    /// The total work of that phase.
    pub total: u64,
}
