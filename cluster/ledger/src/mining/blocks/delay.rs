//! Block outcomes, grouped by how many heights late each block was.
//!
//! Computed on demand from the newest block records, which bounds the read. A stored tally would be
//! faster, but nodes of an older version would not maintain it and would diverge permanently.

use std::ops::ControlFlow;

use raftpool_proto::ledger as row;
use row::block::End;

use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::each;
use crate::storage::state::Direction;

/// Maximum number of blocks that are counted.
pub const DELAY_BLOCKS_MAX: usize = 10_000;

/// Labels of the delay classes, in heights. The last class covers delays beyond the maximum grace
/// period.
pub const DELAY_CLASSES: [&str; 10] = ["0", "1", "2", "3", "4", "5", "6", "7", "8", "9+"];

/// Returns the index of a delay in [`DELAY_CLASSES`].
pub fn delay_class(heights_late: u64) -> usize {
    let last = DELAY_CLASSES.len() - 1;
    usize::try_from(heights_late).map_or(last, |class| class.min(last))
}

/// Outcomes of the newest blocks, by delay.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct BlockDelays {
    /// Number of blocks counted.
    pub blocks: u64,
    /// Ledger time at which the oldest counted block was recorded.
    pub oldest_found_at_ms: Option<u64>,
    /// Outcomes in the order of [`DELAY_CLASSES`].
    pub outcomes: [BlockOutcomes; DELAY_CLASSES.len()],
}

/// Block counts by outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct BlockOutcomes {
    pub maturing: u64,
    pub settled: u64,
    pub orphaned: u64,
    /// Total reward of the settled blocks.
    pub amount_atomic: u128,
}

impl BlockOutcomes {
    fn add(&mut self, block: &row::Block) {
        match &block.end {
            None => self.maturing += 1,
            Some(End::Orphaned(_)) => self.orphaned += 1,
            Some(End::Settled(settled)) => {
                self.settled += 1;
                self.amount_atomic += u128::from(settled.amount_atomic);
            }
        }
    }
}

impl LedgerView<'_> {
    /// Returns the outcomes of the newest [`DELAY_BLOCKS_MAX`] blocks.
    pub fn block_delays(&self) -> Result<BlockDelays> {
        self.recent_block_delays(DELAY_BLOCKS_MAX)
    }

    fn recent_block_delays(&self, blocks_max: usize) -> Result<BlockDelays> {
        let mut block_delays = BlockDelays::default();
        let mut remaining = blocks_max;
        let range = key::blocks_below(None);
        each(self.state, range, Direction::Descending, |_, block| {
            if remaining == 0 {
                return Ok(ControlFlow::Break(()));
            }
            remaining -= 1;
            block_delays.blocks += 1;
            block_delays.oldest_found_at_ms = Some(block.found_at_ms);
            block_delays.outcomes[delay_class(block.heights_late.into())].add(&block);
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(block_delays)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::apply::compose;
    use crate::commands::testing::{
        MemoryCluster, change_settings, sample_settings, sample_share, settle_block,
    };
    use raftpool_proto::command::command::Body;
    use raftpool_proto::command::{OrphanBlock, RecordBlock};

    /// Creates a cluster with one block per second, delayed by the given heights. Even-numbered
    /// blocks pay ten times their number, and the remaining multiples of three are orphaned.
    fn cluster(late: &[u32]) -> MemoryCluster {
        let cluster = MemoryCluster::new();
        let propose = |time_ms, body| {
            let command = compose("test", time_ms, body);
            cluster.propose_now(command).unwrap();
        };
        propose(1, change_settings(sample_settings()));
        for (number, heights_late) in (1_u8..).zip(late) {
            let record = Body::RecordBlock(RecordBlock {
                hash: vec![number; 32],
                share: Some(sample_share("a", 1, 100)),
                heights_late: *heights_late,
                ..RecordBlock::default()
            });
            propose(u64::from(number) * 1_000, record);
            if number % 2 == 0 {
                propose(1, settle_block([number; 32], 10 * u64::from(number), 1));
            } else if number % 3 == 0 {
                let hash = vec![number; 32];
                let reason = "test".into();
                let orphan = OrphanBlock { hash, reason, keeps_weights: true, is_manual: false };
                propose(1, Body::OrphanBlock(orphan));
            }
        }
        cluster
    }

    #[test]
    fn blocks_are_grouped_by_delay() {
        let state = cluster(&[0, 0, 3, 0, 9, 4_000, 8, 3]).state();
        let block_delays = LedgerView::new(&state).block_delays().unwrap();
        let outcome = |maturing, settled, orphaned, amount_atomic| BlockOutcomes {
            maturing,
            settled,
            orphaned,
            amount_atomic,
        };
        let mut outcomes = [BlockOutcomes::default(); 10];
        outcomes[0] = outcome(1, 2, 0, 60);
        outcomes[3] = outcome(0, 1, 1, 80);
        outcomes[8] = outcome(1, 0, 0, 0);
        outcomes[9] = outcome(1, 1, 0, 60);
        assert_eq!((block_delays.blocks, block_delays.outcomes), (8, outcomes));
        assert_eq!(block_delays.oldest_found_at_ms, Some(1_000));
    }

    #[test]
    fn only_newest_blocks_are_counted() {
        let state = cluster(&[1, 2, 3, 4, 5]).state();
        let block_delays = LedgerView::new(&state).recent_block_delays(2).unwrap();
        assert_eq!((block_delays.blocks, block_delays.oldest_found_at_ms), (2, Some(4_000)));
        let counted = |class: usize| block_delays.outcomes[class] != BlockOutcomes::default();
        assert_eq!((0..10).filter(|class| counted(*class)).count(), 2);
        assert!(counted(4) && counted(5));
        let empty = LedgerView::new(&state).recent_block_delays(0).unwrap();
        assert_eq!(empty, BlockDelays::default());
    }

    #[test]
    fn delays_beyond_max_grace_share_last_class() {
        assert_eq!(DELAY_CLASSES[delay_class(0)], "0");
        assert_eq!(DELAY_CLASSES[delay_class(8)], "8");
        assert_eq!(DELAY_CLASSES[delay_class(9)], "9+");
        assert_eq!(DELAY_CLASSES[delay_class(u64::MAX)], "9+");
    }
}
