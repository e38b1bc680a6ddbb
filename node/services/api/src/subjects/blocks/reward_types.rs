//! A miner's rewards per block.

use serde::Serialize;
use utoipa::ToSchema;

use crate::foundation::dto::enums::{BlockStateName, SchemeName};
use crate::foundation::dto::{Decimal, Hash};

/// A miner's reward from one block.
#[derive(Debug, Serialize, ToSchema)]
pub struct Reward {
    /// Block number. Used as the pagination cursor.
    pub block_number: u64,
    /// Block hash.
    pub block_hash: Hash,
    /// Block height.
    pub height: u64,
    /// Block status.
    pub status: BlockStateName,
    /// Reward scheme of the block.
    pub scheme: SchemeName,
    /// Time at which the block was found.
    pub found_at_ms: u64,
    /// Settlement time; null until the block is settled.
    pub settled_at_ms: Option<u64>,
    /// The miner's fraction of the amount distributed to miners; null if the block's amount is
    /// unknown.
    pub part: Option<String>,
    /// The miner's reward.
    pub amount_atomic: Decimal,
    /// Whether the reward is an estimate because the block can still be orphaned.
    pub is_expected: bool,
}
