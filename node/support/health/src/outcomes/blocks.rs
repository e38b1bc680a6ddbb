//! Whether too many of the pool's newest blocks are orphaned.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::view::{Block, BlockStatus};

use super::statistics::surprise;
use super::types::{OrphanRun, RecentBlocks};

/// Number of blocks that [`RecentBlocks::of`] should be given.
pub const RECENT_BLOCKS: usize = 100;

const ORPHANED_PART_MAX: f64 = 0.1;
/// Three orphans in a row just reach it.
const SURPRISE_MIN: f64 = 11.5;
/// Number of paid blocks in a row that end the alert.
const RECOVERY_BLOCKS: usize = 20;

impl RecentBlocks {
    /// Summarizes blocks that are ordered newest first. `round_score` is the work since the newest.
    pub fn of(blocks: &[Block], round_score: u128, now_ms: u64) -> Self {
        let score = blocks.iter().map(|it| it.effort_score).fold(round_score, u128::saturating_add);
        Self {
            found: blocks.len() as u64,
            orphaned: blocks.iter().filter_map(orphan_reason).count() as u64,
            expected_milli: (score.saturating_mul(1_000) >> 64) as u64,
            orphan_run: orphan_run(blocks, now_ms),
        }
    }
}

fn orphan_run(blocks: &[Block], now_ms: u64) -> Option<OrphanRun> {
    // Orphaning takes longer than settling, so blocks above an undecided one are a biased sample.
    let decided = blocks.rsplit(|block| block.status == BlockStatus::Maturing).next()?;
    // A miner can hold a block back until it is late, and one that lost to the pool's own is no fault.
    let counted = decided.iter().filter(|block| {
        let has_won =
            |other: &Block| other.height == block.height && orphan_reason(other).is_none();
        block.heights_late == 0 && (orphan_reason(block).is_none() || !blocks.iter().any(has_won))
    });
    let reason = counted
        .clone()
        .take(RECOVERY_BLOCKS)
        .filter(|block| now_ms.saturating_sub(block.found_at_ms) < DAY_MS)
        .find_map(orphan_reason)?;
    let (mut orphaned, mut strongest, mut run) = (0, SURPRISE_MIN, None);
    for (length, block) in (1_u64..).zip(counted) {
        orphaned += u64::from(orphan_reason(block).is_some());
        let part = orphaned as f64 / length as f64;
        if part > ORPHANED_PART_MAX && surprise(part, length as f64) > strongest {
            strongest = surprise(part, length as f64);
            run = Some((length, orphaned));
        }
    }
    run.map(|(blocks, orphaned)| OrphanRun { blocks, orphaned, reason: reason.to_owned() })
}

fn orphan_reason(block: &Block) -> Option<&str> {
    match &block.status {
        BlockStatus::Orphaned { reason } => Some(reason),
        BlockStatus::Maturing | BlockStatus::Settled { .. } => None,
    }
}
