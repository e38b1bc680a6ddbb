//! The number of blocks that the pool found in each interval of a chart.
//!
//! Blocks are numbered in the order of their times, so a count is the difference of two numbers,
//! and takes a few reads however many blocks it covers.

use raftpool_ledger::StateError;
use raftpool_ledger::view::{Block, LedgerView, SPANS_MAX, SeriesQuery};
use serde::Serialize;
use utoipa::ToSchema;

use crate::foundation::dto::enums::StepName;

/// Response of `/api/v1/pool/block-counts`.
#[derive(Debug, Serialize, ToSchema)]
pub struct BlockCounts {
    /// `ten_minutes`, `hour`, or `day`.
    pub step: StepName,
    /// Length of each interval.
    pub step_ms: u64,
    /// The intervals, oldest first. Intervals without a block are omitted.
    pub items: Vec<BlockCount>,
}

/// The blocks of one interval.
#[derive(Debug, Serialize, ToSchema)]
pub struct BlockCount {
    /// Start time of the interval.
    pub start_ms: u64,
    /// Number of blocks found, including those that were later orphaned.
    pub blocks: u64,
}

impl BlockCounts {
    /// Covers the same intervals as the pool's series.
    pub(crate) fn read(view: &LedgerView<'_>, query: SeriesQuery) -> Result<Self, StateError> {
        let step_ms = query.step.length_ms();
        let first = query.since_ms.div_ceil(step_ms).max(query.step.oldest_at(view.time_ms()?));
        let end = query.before_ms.div_ceil(step_ms);
        let mut next = view.blocks(None, 1)?.pop();
        if let Some(newest) = next.as_ref().filter(|it| it.found_at_ms / step_ms >= end) {
            next = newest_before(view, newest.number, end.saturating_mul(step_ms))?.1;
        }
        let mut items = Vec::new();
        while let Some(newest) = next.take().filter(|it| it.found_at_ms / step_ms >= first)
            && items.len() < SPANS_MAX
        {
            let start_ms = newest.found_at_ms / step_ms * step_ms;
            let (oldest_number, earlier) = newest_before(view, newest.number, start_ms)?;
            items.push(BlockCount { start_ms, blocks: newest.number - oldest_number + 1 });
            next = earlier;
        }
        items.reverse();
        Ok(Self { step: query.step.into(), step_ms, items })
    }
}

/// Returns the number of the oldest block since `time_ms`, and the block that precedes it. Block
/// `later` was found at that time or later.
fn newest_before(
    view: &LedgerView<'_>,
    mut later: u64,
    time_ms: u64,
) -> Result<(u64, Option<Block>), StateError> {
    // No block up to this number was found since `time_ms`.
    let (mut earlier, mut found) = (0, None);
    let mut stride = 1_u64;
    while earlier + 1 < later {
        // The stride doubles until it passes the time, and the rest is a binary search.
        let number = later.saturating_sub(stride).max(earlier.midpoint(later));
        match view.blocks(Some(number + 1), 1)?.pop() {
            Some(block) if block.found_at_ms >= time_ms => later = block.number,
            block => (earlier, found) = (number, block),
        }
        stride = stride.saturating_mul(2);
    }
    Ok((later, found))
}
