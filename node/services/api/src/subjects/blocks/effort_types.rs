//! Block effort and luck.
//!
//! Values are never rescaled: a block that took twice the expected work has an effort of 2 and a
//! luck of 0.5. Orphaned blocks count like any other.

use raftpool_ledger::view;
use raftpool_payout::luck_probability;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::number::{blocks_of_work, ratio};

/// Returns the expected work of a block divided by the actual work.
pub(crate) fn luck(effort_score: u128) -> Option<String> {
    ratio(1 << 64, effort_score)
}

/// Response of `/api/v1/pool/effort`.
#[derive(Debug, Serialize, ToSchema)]
pub struct Effort {
    /// Work since the last found block, where "1.000000" is the expected work of a block.
    pub round_effort: String,
    /// Averages over the last 10 and the last 100 blocks.
    pub items: Vec<RecentEffort>,
    /// The pool's expected and found blocks; null until work has been counted.
    pub luck: Option<Luck>,
}

/// Expected and found blocks under all reward schemes. Work from before the upgrade to 0.5.0 was
/// finalized is not counted.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Luck {
    /// The number of blocks that the accepted work finds on average, as a decimal.
    pub expected_blocks: String,
    /// Found blocks, except those that were submitted late and orphaned.
    pub found_blocks: u64,
    /// The probability of finding at most this many blocks, such as "0.423" or "1.9e-22".
    pub probability: String,
}

impl From<raftpool_ledger::luck::Luck> for Luck {
    fn from(luck: raftpool_ledger::luck::Luck) -> Self {
        Self {
            expected_blocks: blocks_of_work(luck.total.expected_score),
            found_blocks: luck.total.found,
            probability: luck_probability(luck.total),
        }
    }
}

/// Average effort over recent blocks.
#[derive(Debug, Serialize, ToSchema)]
pub struct RecentEffort {
    /// Maximum number of blocks in the average.
    pub blocks_max: usize,
    /// Actual number of blocks in the average.
    pub blocks: u64,
    /// Average work per block, where "1.000000" is the expected work; null if there are no blocks.
    pub effort: Option<String>,
    /// The inverse of `effort`; null if there are no blocks.
    pub luck: Option<String>,
}

impl RecentEffort {
    pub(crate) fn new(blocks_max: usize, sum: view::RecentEffort) -> Self {
        let mean = sum.effort_score.checked_div(sum.blocks.into());
        Self {
            blocks_max,
            blocks: sum.blocks,
            effort: mean.map(blocks_of_work),
            luck: mean.and_then(luck),
        }
    }
}
