//! Found blocks.

use raftpool_ledger::view::{self, BlockStatus};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::effort_types::luck;
use crate::foundation::dto::enums::{BlockState, BlockStateName, SchemeName};
use crate::foundation::dto::number::blocks_of_work;
use crate::foundation::dto::{Decimal, Hash, Page};

/// A block found by the pool.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Block {
    /// Block hash.
    pub hash: Hash,
    /// Sequence number in order of recording, starting at 1. Used as the pagination cursor.
    pub number: u64,
    /// Block height.
    pub height: u64,
    /// Block status.
    pub status: BlockStateName,
    /// Whether the block was marked as orphaned but later ordered by the chain.
    pub is_reopened: bool,
    /// Address of the miner that found the block; null if it is hidden.
    pub miner: Option<String>,
    /// Name of the worker that found the block; null if the finder is hidden.
    pub worker: Option<String>,
    /// Whether the finder has opted out of public lists.
    pub is_finder_hidden: bool,
    /// Reward scheme of the block.
    pub scheme: SchemeName,
    /// Network difficulty that the block met.
    pub network_difficulty: Decimal,
    /// Pool work since the previous block, where "1.000000" is the expected work of a block.
    pub effort: String,
    /// Expected work of a block divided by the actual work, never rescaled; null if there was no
    /// work.
    pub luck: Option<String>,
    /// Time at which the block was found.
    pub found_at_ms: u64,
    /// Number of heights by which the block template was behind the chain.
    pub heights_late: u32,
    /// Expected reward when the block was found, excluding fees; null if unknown.
    pub expected_atomic: Option<Decimal>,
    /// Pool fee when the block was found.
    pub fee_bps: u32,
    /// Work in the PPLNS window when the block was found, where "1.000000" is the expected work of
    /// a block; zero for other schemes.
    pub window: String,
    /// Amount paid by the chain; null unless settled.
    pub amount_atomic: Option<Decimal>,
    /// Pool fee taken from that amount, including the donation; null unless settled.
    pub fee_atomic: Option<Decimal>,
    /// Donated part of the pool fee; null unless settled.
    pub donation_atomic: Option<Decimal>,
    /// Amount credited to the PPS and FPPS reserve; null unless settled.
    pub reserve_atomic: Option<Decimal>,
    /// Rounding remainder that could not be distributed; null unless settled.
    pub rounding_atomic: Option<Decimal>,
    /// Amount credited to miners so far; null unless settled.
    pub miners_atomic: Option<Decimal>,
    /// Whether all miners have been credited; null unless settled. Distribution takes a few seconds
    /// for a block shared by thousands of miners.
    pub is_handed_out: Option<bool>,
    /// Topoheight of the block; null unless settled.
    pub topoheight: Option<u64>,
    /// Settlement time; null unless settled.
    pub settled_at_ms: Option<u64>,
    /// The reason that the block was orphaned; null unless orphaned.
    pub orphan_reason: Option<String>,
}

/// The actual or projected distribution of a block's reward.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct BlockShares {
    /// The amount to distribute.
    pub amount_atomic: Decimal,
    /// Each miner's portion, based on the weights frozen when the block was found.
    #[serde(flatten)]
    pub shares: Page<MinerShare>,
}

/// One miner's portion of a block reward.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerShare {
    /// Address of the miner.
    pub miner: String,
    /// The miner's portion.
    pub share_atomic: Decimal,
}

/// Returns a block's actual reward, or its expected reward while it is maturing.
pub(crate) fn amount_of(block: &view::Block) -> u64 {
    match block.status {
        BlockStatus::Settled { amount_atomic, .. } => amount_atomic,
        BlockStatus::Maturing => block.expected_atomic,
        BlockStatus::Orphaned { .. } => 0,
    }
}

impl From<view::Block> for Block {
    fn from(block: view::Block) -> Self {
        let found = Self {
            hash: Hash(block.hash),
            number: block.number,
            height: block.height,
            status: BlockState::from(&block.status).into(),
            is_reopened: block.is_reopened,
            // The finder of an adopted block is not known.
            worker: (!block.miner.is_empty()).then_some(block.worker),
            miner: (!block.miner.is_empty()).then_some(block.miner),
            is_finder_hidden: false,
            scheme: block.scheme.into(),
            network_difficulty: block.network_difficulty.into(),
            effort: blocks_of_work(block.effort_score),
            luck: luck(block.effort_score),
            found_at_ms: block.found_at_ms,
            heights_late: block.heights_late,
            expected_atomic: (block.expected_atomic > 0).then(|| block.expected_atomic.into()),
            fee_bps: block.fee_bps,
            window: blocks_of_work(block.weights_total),
            amount_atomic: None,
            fee_atomic: None,
            donation_atomic: None,
            reserve_atomic: None,
            rounding_atomic: None,
            miners_atomic: None,
            is_handed_out: None,
            topoheight: None,
            settled_at_ms: None,
            orphan_reason: None,
        };
        match block.status {
            BlockStatus::Maturing => found,
            BlockStatus::Settled {
                amount_atomic,
                fee_atomic,
                donation_atomic,
                reserve_atomic,
                rounding_atomic,
                distributed_atomic,
                is_distributed,
                topoheight,
                settled_at_ms,
            } => Self {
                donation_atomic: Some(donation_atomic.into()),
                reserve_atomic: Some(reserve_atomic.into()),
                rounding_atomic: Some(rounding_atomic.into()),
                miners_atomic: Some(distributed_atomic.into()),
                is_handed_out: Some(is_distributed),
                amount_atomic: Some(amount_atomic.into()),
                fee_atomic: Some(fee_atomic.into()),
                topoheight: Some(topoheight),
                settled_at_ms: Some(settled_at_ms),
                ..found
            },
            BlockStatus::Orphaned { reason } => Self { orphan_reason: Some(reason), ..found },
        }
    }
}
