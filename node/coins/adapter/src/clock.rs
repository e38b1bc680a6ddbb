//! The chain as a time source, and timestamps that survive a correction of the node's time.

use raftpool_ledger::cluster::BoxFuture;
use tokio::time::Instant;

/// Maximum difference between two clocks that are considered to agree.
pub const TOLERANCE_MS: u64 = 60_000;

/// The timestamps of the chain's newest block and its newest stable block. A daemon that shares a
/// wrong clock accepts a block with that time, but the network never builds on it.
#[derive(Debug, Clone, Copy)]
pub struct ChainTime {
    pub top_ms: u64,
    pub stable_ms: u64,
    /// The average time between blocks.
    pub block_time_ms: u64,
}

/// Reads block timestamps from one of this node's own daemons.
pub trait ChainClock: Send + Sync {
    /// Returns the daemon's name in [`crate::Chain::daemons`].
    fn name(&self) -> String;

    /// Returns `None` if a request fails.
    fn time(&self) -> BoxFuture<'_, Option<ChainTime>>;
}

/// A past instant in this process, whose timestamp follows later corrections of the node's time.
#[derive(Debug, Clone, Copy)]
pub struct Moment {
    at: Instant,
    read_ms: u64,
    now_ms: fn() -> u64,
}

impl Moment {
    /// `now_ms` reads the node's time.
    pub fn now(now_ms: fn() -> u64) -> Self {
        Self { at: Instant::now(), read_ms: now_ms(), now_ms }
    }

    /// Milliseconds that have passed since, regardless of changes to the clock.
    pub fn age_ms(self) -> u64 {
        u64::try_from(self.at.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// Milliseconds since the Unix epoch.
    pub fn ms(self) -> u64 {
        let derived_ms = (self.now_ms)().saturating_sub(self.age_ms());
        if agree(derived_ms, self.read_ms) { self.read_ms } else { derived_ms }
    }
}

/// Returns whether two clock readings are within [`TOLERANCE_MS`].
pub fn agree(one_ms: u64, other_ms: u64) -> bool {
    one_ms.abs_diff(other_ms) <= TOLERANCE_MS
}
