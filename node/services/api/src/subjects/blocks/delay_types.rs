//! Block outcomes, grouped by how many heights late each block's share was.

use raftpool_ledger::view::{self, BlockOutcomes, DELAY_BLOCKS_MAX, DELAY_CLASSES};
use serde::Serialize;
use utoipa::ToSchema;

use crate::foundation::dto::Decimal;
use crate::foundation::dto::number::ratio;

/// Response of `/api/v1/pool/lateness`: recent blocks, grouped by how far their template was
/// behind.
#[derive(Debug, Serialize, ToSchema)]
pub struct Lateness {
    /// Number of blocks included.
    pub blocks: u64,
    /// Maximum number of blocks included. Older blocks are omitted.
    pub blocks_max: usize,
    /// Time at which the oldest included block was found; null if there are no blocks.
    pub oldest_found_at_ms: Option<u64>,
    /// One item per lateness class, starting with on-time blocks.
    pub items: Vec<LateBlocks>,
}

/// Statistics of the blocks in one lateness class.
#[derive(Debug, Serialize, ToSchema)]
pub struct LateBlocks {
    /// Number of heights by which the template was behind: "0" to "8", or "9+".
    pub heights_late: &'static str,
    /// Number of blocks found.
    pub found: u64,
    /// Number of those blocks that are not settled yet.
    pub maturing: u64,
    /// Number of those blocks that the chain paid.
    pub settled: u64,
    /// Number of those blocks that were orphaned.
    pub orphaned: u64,
    /// Total amount paid for the settled blocks.
    pub amount_atomic: Decimal,
    /// Ratio of settled blocks to final blocks; null until a block is final.
    pub settled_ratio: Option<String>,
    /// Average reward of a final block in this class divided by that of an on-time block;
    /// "1.000000" means equal earnings. Null if either class has no final block, or on-time blocks
    /// paid nothing.
    pub worth: Option<String>,
    /// Amount paid for the final blocks minus the amount for the same number of on-time blocks,
    /// which may be negative; null until an on-time block is final.
    pub difference_atomic: Option<String>,
    /// Cumulative difference from one height late up to this class: the gain or loss from a grace
    /// period of that many heights.
    pub grace_difference_atomic: Option<String>,
}

impl From<view::BlockDelays> for Lateness {
    fn from(delays: view::BlockDelays) -> Self {
        let [on_time, ..] = delays.outcomes;
        let classes = DELAY_CLASSES.into_iter().zip(delays.outcomes);
        let mut sum = Some(0);
        let mut item = |(name, outcomes): (&'static str, BlockOutcomes)| {
            let difference = difference(outcomes, on_time);
            sum = sum.zip(difference).map(|(sum, more)| sum + more);
            LateBlocks::new(name, outcomes, on_time, sum)
        };
        Self {
            blocks: delays.blocks,
            blocks_max: DELAY_BLOCKS_MAX,
            oldest_found_at_ms: delays.oldest_found_at_ms,
            items: classes.map(&mut item).collect(),
        }
    }
}

impl LateBlocks {
    fn new(
        heights_late: &'static str,
        outcomes: BlockOutcomes,
        on_time: BlockOutcomes,
        sum: Option<i128>,
    ) -> Self {
        Self {
            heights_late,
            found: outcomes.maturing + outcomes.settled + outcomes.orphaned,
            maturing: outcomes.maturing,
            settled: outcomes.settled,
            orphaned: outcomes.orphaned,
            amount_atomic: outcomes.amount_atomic.into(),
            settled_ratio: ratio(outcomes.settled.into(), final_blocks(outcomes)),
            worth: worth(outcomes, on_time),
            difference_atomic: difference(outcomes, on_time).map(|value| value.to_string()),
            grace_difference_atomic: sum.map(|value| value.to_string()),
        }
    }
}

fn final_blocks(outcomes: BlockOutcomes) -> u128 {
    u128::from(outcomes.settled) + u128::from(outcomes.orphaned)
}

/// Returns the amount paid by a class's final blocks minus the amount for the same number of
/// on-time blocks. Rounds in favour of the late blocks, and is exactly zero for the on-time class.
pub(crate) fn difference(outcomes: BlockOutcomes, on_time: BlockOutcomes) -> Option<i128> {
    let (blocks, blocks_on_time) = (final_blocks(outcomes), final_blocks(on_time));
    let baseline = (on_time.amount_atomic * blocks).checked_div(blocks_on_time)?;
    // Amounts never exceed the coin supply.
    let signed = |amount: u128| i128::try_from(amount).unwrap_or(i128::MAX);
    Some(signed(outcomes.amount_atomic) - signed(baseline))
}

/// Returns the mean reward of a final block in this class divided by that of an on-time block. The
/// products cannot overflow, because amounts are bounded by the coin supply and counts by
/// [`DELAY_BLOCKS_MAX`].
fn worth(outcomes: BlockOutcomes, on_time: BlockOutcomes) -> Option<String> {
    let (blocks, blocks_on_time) = (final_blocks(outcomes), final_blocks(on_time));
    if blocks == 0 {
        return None;
    }
    ratio(outcomes.amount_atomic * blocks_on_time, on_time.amount_atomic * blocks)
}
