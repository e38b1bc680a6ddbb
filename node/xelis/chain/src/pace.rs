//! How fast the chain goes on, since it has a block every five seconds.

/// Heights until a block is stable (`STABLE_LIMIT` of the daemon): later ones the chain refuses for good.
pub const STABLE_HEIGHTS: u64 = 24;

/// Time aimed at between two blocks, in milliseconds (`get_block_time_target_for_version`).
pub const BLOCK_TIME_MS: u64 = 5_000;
