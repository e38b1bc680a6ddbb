//! Types for reviewing stray blocks, which pay the pool but are not in the ledger.

use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::admin::Source;
use crate::foundation::dto::enums::SchemeName;
use crate::foundation::dto::{Decimal, Hash};

/// Counts of stray blocks.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
pub struct StrayCounts {
    /// Number of stray blocks stored.
    pub kept: u64,
    /// Number of those blocks that no operator has acknowledged.
    pub unacknowledged: u64,
}

/// Response of `GET /admin/v1/blocks/stray`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct StrayBlocks {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// Counts of stray blocks.
    #[serde(flatten)]
    pub counts: StrayCounts,
    /// Maximum number of stray blocks stored.
    pub kept_max: u64,
    /// Topoheight up to which the chain has been scanned, as far as this node knows; null before
    /// the first scan. The leader's value may be higher than that of other nodes.
    pub looked_up_to: Option<u64>,
    /// Topoheight up to which the chain is final; null if no daemon responds.
    pub stable_topoheight: Option<u64>,
    /// The stored stray blocks, highest topoheight first. If there are over 1,000, only that many are
    /// listed, starting with the unacknowledged ones.
    pub blocks: Vec<StrayBlock>,
}

/// A block that pays the pool's address but is missing from the ledger, or is recorded there as
/// orphaned.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct StrayBlock {
    /// Block hash.
    pub hash: Hash,
    /// Block height.
    pub height: u64,
    /// Topoheight of the block.
    pub topoheight: u64,
    /// Amount paid by the chain. It is in the wallet but not in any ledger account.
    pub amount_atomic: Decimal,
    /// Time at which the block was reported.
    pub reported_at_ms: u64,
    /// The operator who acknowledged the block. Until it is acknowledged, this field, `reason` and
    /// `acknowledged_at_ms` are null.
    pub acknowledged_by: Option<String>,
    /// Result of the operator's review.
    pub reason: Option<String>,
    /// Time of the acknowledgement.
    pub acknowledged_at_ms: Option<u64>,
}

/// Request body for `POST /admin/v1/blocks/acknowledge` and `.../discard`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AcknowledgeRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Result of the operator's review.
    pub reason: String,
    /// Block hash: 64 hex digits.
    pub hash: String,
}

/// Request body for `POST /admin/v1/blocks/confirm`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfirmRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// How the operator verified the block's payment.
    pub reason: String,
    /// Block hash: 64 hex digits.
    pub hash: String,
    /// Amount paid by the chain for the block, including fees.
    pub amount_atomic: Decimal,
}

/// Request body for `POST /admin/v1/blocks/distribution`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DistributeRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// Block hash: 64 hex digits.
    pub hash: String,
    /// The reward scheme under which the block was found; defaults to that of the backup after a
    /// restore, and otherwise to "pplns".
    #[serde(default)]
    pub scheme: Option<String>,
    /// The miner to credit, if the scheme is "solo".
    #[serde(default)]
    pub miner: Option<String>,
    /// The `weights_block_number` that `GET /admin/v1/blocks/stray/plan` showed for the block;
    /// defaults to the nearest weights.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub weights_block_number: Option<u64>,
    /// Distribute an acknowledged block even if the wallet shows no surplus for it.
    #[serde(default)]
    pub is_forced: bool,
}

/// Response of `GET /admin/v1/blocks/distribution`: how a stray block would be distributed.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Distribution {
    /// Reward scheme.
    pub scheme: SchemeName,
    /// Amount paid by the chain for the block.
    pub amount_atomic: Decimal,
    /// The block's timestamp.
    pub mined_at_ms: u64,
    /// Time of the PPLNS window whose weights are used; null for other schemes.
    pub weights_at_ms: Option<u64>,
    /// The block whose weights are used; null for the window and for other schemes.
    pub weights_block_number: Option<u64>,
    /// Number of miners credited.
    pub miners: u64,
    /// Total credited to miners. The rest is the pool fee, is repaid, or goes to the reserve.
    pub credited_atomic: Decimal,
    /// Amount that was paid to other addresses before the ledger was restored. It returns to the
    /// pool's accounts, which covered those payouts.
    #[schema(required)]
    pub repaid_atomic: Decimal,
    /// The 100 largest portions.
    pub parts: Vec<DistributionPart>,
}

/// Response of `GET /admin/v1/blocks/stray/plan`: how the unacknowledged stray blocks would be
/// distributed, one after the other.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct StrayPlan {
    /// Reward scheme.
    pub scheme: SchemeName,
    /// The blocks, in the order in which to distribute them.
    pub blocks: Vec<PlannedBlock>,
    /// Number of further blocks, which are previewed after these.
    pub remaining: u64,
    /// Amount paid by the chain for the blocks.
    pub amount_atomic: Decimal,
    /// Number of miners credited.
    pub miners: u64,
    /// Total credited to miners. The rest is the pool fee, is repaid, or goes to the reserve.
    pub credited_atomic: Decimal,
    /// Amount that was paid to other addresses before the ledger was restored.
    pub repaid_atomic: Decimal,
    /// The 100 largest portions, each summed over the blocks.
    pub parts: Vec<DistributionPart>,
}

/// One of the stray blocks that are distributed together.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PlannedBlock {
    /// Block hash.
    pub hash: Hash,
    /// Amount paid by the chain for the block.
    pub amount_atomic: Decimal,
    /// The block's timestamp.
    pub mined_at_ms: u64,
    /// Time of the PPLNS window whose weights are used; null for other schemes.
    pub weights_at_ms: Option<u64>,
    /// The block whose weights are used; 0 for the window and for other schemes.
    pub weights_block_number: u64,
}

/// One miner's portion of a stray block.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct DistributionPart {
    /// The miner's address.
    pub miner: String,
    /// The miner's portion.
    pub amount_atomic: Decimal,
    /// Amount of the portion that was already paid before the ledger was restored. It is not
    /// credited again.
    pub already_paid_atomic: Decimal,
}

impl From<view::StrayBlock> for StrayBlock {
    fn from(stray: view::StrayBlock) -> Self {
        let acknowledgement = stray.acknowledgement.as_ref();
        Self {
            hash: Hash(stray.hash),
            height: stray.height,
            topoheight: stray.topoheight,
            amount_atomic: stray.amount_atomic.into(),
            reported_at_ms: stray.reported_at_ms,
            acknowledged_by: acknowledgement.map(|acknowledgement| acknowledgement.author.clone()),
            reason: acknowledgement.map(|acknowledgement| acknowledgement.reason.clone()),
            acknowledged_at_ms: acknowledgement
                .map(|acknowledgement| acknowledgement.acknowledged_at_ms),
        }
    }
}
