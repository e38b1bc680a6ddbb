//! Timing constants of the chain, since it moved to five-second blocks.

/// Number of heights until a block is stable (the daemon's `STABLE_LIMIT`). The chain permanently
/// rejects blocks that arrive later than that.
pub const STABLE_HEIGHTS: u64 = 24;

/// Target block time, in milliseconds (`get_block_time_target_for_version`).
pub const BLOCK_TIME_MS: u64 = 5_000;
