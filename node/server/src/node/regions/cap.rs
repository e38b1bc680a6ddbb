//! The hashrate that the leader accepts from each region: `mining_only_hashrate_max` or, by default,
//! a quarter of the network's hashrate plus twice the pool's.
//!
//! The quarter lets a large farm join a young pool, and a region with the whole network's hashrate is
//! still released before it loses a share. The other part lets all of a large pool's miners move to
//! one region. It counts the blocks that the chain has paid instead of shares, so no claim raises it,
//! and every leader arrives at the same figure.

use raftpool_ledger::StateError;
use raftpool_ledger::view::{Block, BlockStatus, LedgerView};

const NETWORK_PERCENT: u128 = 25;
const POOL_PERCENT: u128 = 200;
/// The pool's hashrate is its part of this many of the network's blocks.
const WINDOW_BLOCKS: u64 = 120;
/// Number of the pool's newest blocks that are read. It covers the window and the maturing blocks.
const BLOCKS_MAX: usize = 512;
/// How long a count of the settled blocks is used.
const COUNT_LIFETIME_MS: u64 = 10_000;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Cap {
    /// In hashes per second.
    pub(super) hashrate: u64,
    /// The value of `mining_only_hashrate_max`; 0 selects the default.
    pub(super) setting: u64,
}

impl Cap {
    /// Describes a region that exceeds the cap.
    pub(super) fn problem(self) -> String {
        let basis = match self.setting {
            0 => ", which is by default a quarter of the network's hashrate plus twice the pool's",
            _ => "",
        };
        let hashrate = self.hashrate;
        format!("its hashrate is above the {hashrate} H/s of `mining_only_hashrate_max`{basis}")
    }
}

/// What the leader knows of one coin's network and of the pool's part in it.
pub(super) struct Hashrates {
    block_time_ms: u64,
    network_difficulty: u128,
    settled_blocks: u64,
    counted_at_ms: Option<u64>,
}

impl Hashrates {
    pub(super) fn new(block_time_ms: u64) -> Self {
        let block_time_ms = block_time_ms.max(1);
        Self { block_time_ms, network_difficulty: 0, settled_blocks: 0, counted_at_ms: None }
    }

    /// Returns the cap in force. Without a `network_difficulty`, the previous one applies.
    pub(super) fn cap(
        &mut self,
        view: &LedgerView<'_>,
        network_difficulty: Option<u128>,
        now_ms: u64,
    ) -> Result<Cap, StateError> {
        self.network_difficulty = network_difficulty.unwrap_or(self.network_difficulty);
        let setting = view.settings()?.map_or(0, |it| it.mining_only_hashrate_max);
        if setting != 0 {
            return Ok(Cap { hashrate: setting, setting });
        }
        if self.counted_at_ms.is_none_or(|at_ms| at_ms.abs_diff(now_ms) >= COUNT_LIFETIME_MS) {
            self.settled_blocks = self.count_settled(view, now_ms)?;
            self.counted_at_ms = Some(now_ms);
        }
        Ok(Cap { hashrate: self.default_hashrate(), setting })
    }

    fn count_settled(&self, view: &LedgerView<'_>, now_ms: u64) -> Result<u64, StateError> {
        let window_ms = WINDOW_BLOCKS * self.block_time_ms;
        let is_recent = |block: &&Block| {
            matches!(block.status, BlockStatus::Settled { settled_at_ms, .. }
                if settled_at_ms.abs_diff(now_ms) < window_ms)
        };
        let count = view.blocks(None, BLOCKS_MAX)?.iter().filter(is_recent).count();
        // A backlog of blocks can settle at once, but no pool is larger than its network.
        Ok(WINDOW_BLOCKS.min(count as u64))
    }

    fn default_hashrate(&self) -> u64 {
        let (window, settled) = (u128::from(WINDOW_BLOCKS), u128::from(self.settled_blocks));
        let blocks_percent = NETWORK_PERCENT * window + POOL_PERCENT * settled;
        let work_percent = self.network_difficulty.saturating_mul(blocks_percent);
        let window_ms = window * u128::from(self.block_time_ms);
        let hashrate = work_percent.saturating_mul(1_000).div_ceil(100 * window_ms);
        u64::try_from(hashrate).unwrap_or(u64::MAX)
    }
}
