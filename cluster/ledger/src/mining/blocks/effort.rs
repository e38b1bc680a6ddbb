//! The effort spent on found blocks.

use crate::storage::reader::{LedgerView, Result};

/// Combined effort of the newest blocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct RecentEffort {
    /// Number of blocks included.
    pub blocks: u64,
    /// Sum of the efforts, in units of 2^-64 of a block's expected work.
    pub effort_score: u128,
}

impl LedgerView<'_> {
    /// Returns the effort of the newest `blocks_max` found blocks. Orphaned blocks are included,
    /// because they cost work too.
    pub fn recent_effort(&self, blocks_max: usize) -> Result<RecentEffort> {
        let mut sum = RecentEffort::default();
        for block in self.blocks(None, blocks_max)? {
            sum.blocks += 1;
            // Saturating is fine: the value is only displayed and never affects payments.
            sum.effort_score = sum.effort_score.saturating_add(block.effort_score);
        }
        Ok(sum)
    }
}
