//! Limits the size of a share, so that its difficulty does not affect its pay (guarantee P14).
//!
//! The share that solves a block is in the PPLNS window that the block pays, and a share of another
//! miner pushes work out of the window in one step. Pay per hash therefore differs between two
//! difficulties by up to the larger share's part of the window. The limit keeps that below 0.1 %.
//!
//! It applies to every scheme, because it also bounds what the reserve pays for the share of a block
//! that is too late for the chain.

use raftpool_ledger::command::Settings;

/// A longer window does not allow larger shares.
const WINDOW_MILLI_MAX: u32 = 2_000;

/// The configured part of the limit.
#[derive(Debug, Clone, Copy)]
pub struct ShareLimit {
    /// Minimum number of shares that fill the window.
    pub window_shares_min: u64,
    /// The limit is never below this. Where it would be, all miners have this one difficulty, so
    /// none has an advantage.
    pub minimum_difficulty: u64,
}

impl ShareLimit {
    /// Returns the highest share difficulty for a job. No share is harder than a block.
    pub fn at(self, network_difficulty: u64, window_milli: u32) -> u64 {
        let window = u128::from(network_difficulty) * u128::from(window_milli) / 1_000;
        let limit = u64::try_from(window / u128::from(self.window_shares_min)).unwrap_or(u64::MAX);
        limit.max(self.minimum_difficulty).min(network_difficulty).max(1)
    }
}

/// Returns the window that limits shares, in thousandths of a block.
pub fn limiting_window_milli(settings: &Settings) -> u32 {
    if settings.pplns_offered {
        settings.pplns_window_milli.min(WINDOW_MILLI_MAX)
    } else {
        WINDOW_MILLI_MAX
    }
}
