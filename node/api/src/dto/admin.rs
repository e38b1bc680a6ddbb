//! What operators ask over the admin socket, and what they are answered.
//!
//! These types are read as well as written: the command line uses the same ones ([`crate::paths`]).

use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Decimal;
use super::change::ChangeByHand;
use super::names::ChangeName;
use super::payout::PayoutDetail;
use super::rules::NonceInsight;
use super::stray::StrayCounts;

pub use super::settings::{AdminSettings, SettingsError};
pub use super::source::Source;

/// The answer of `/admin/v1/status`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Status {
    /// The node that answers and who leads.
    #[serde(flatten)]
    pub source: Source,
    /// Why payouts are paused; null while they are not.
    pub payouts_paused_reason: Option<String>,
    /// What the leader does about payouts now, or waits for, in words; null while it does not answer.
    pub payout_step: Option<String>,
    /// What is wrong with the leader, its payouts among it; empty when all is well.
    #[serde(default)]
    pub leader_errors: Vec<String>,
    /// The payout that is not final yet, with its signed transactions.
    pub open_payout: Option<PayoutDetail>,
    /// Blocks that pay the pool and are not in its books.
    pub stray_blocks: StrayCounts,
    /// Who approved the open payout; null until it has all the approvals it needs.
    pub approval: Option<Approval>,
    /// The approvals that it has so far.
    #[serde(default)]
    pub approvals: Vec<Approval>,
    /// How many it needs in all: 0, 1 or 2.
    #[serde(default)]
    pub approvals_needed: u32,
    /// What the chain says of its nonce, as this node has seen it while leading; null otherwise.
    pub nonce: Option<NonceInsight>,
    /// The settings in force; null until the pool is set up.
    pub settings: Option<AdminSettings>,
    /// The newest changes that were made by hand, newest first.
    pub changes: Vec<ChangeByHand>,
}

/// Who let a payout be signed.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Approval {
    /// The operator.
    pub author: String,
    /// Why.
    pub reason: String,
    /// When.
    pub approved_at_ms: u64,
}

/// The answer of `GET /admin/v1/settings`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SettingsInForce {
    /// The node that answers and who leads.
    #[serde(flatten)]
    pub source: Source,
    /// The settings in force; null until the pool is set up.
    pub settings: Option<AdminSettings>,
}

/// The body of `POST /admin/v1/payouts/pause` and `.../resume`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PauseRequest {
    /// Who asks; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Why; the reason of a pause is public.
    pub reason: String,
}

/// The body of `POST /admin/v1/funds/move`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MoveRequest {
    /// Who asks; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Why.
    pub reason: String,
    /// Name of the account it comes from.
    pub from: String,
    /// Name of the account it goes to.
    pub to: String,
    /// Whose balance it goes to, when `to` is "mature".
    #[serde(default)]
    pub miner: Option<String>,
    /// How much.
    pub amount_atomic: Decimal,
}

/// The answer of `GET /admin/v1/ledger/verify`, beside the index.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Verified {
    /// Digest of the books that were verified, hexadecimal.
    pub digest: String,
    /// Each broken invariant, with what was found; empty when all hold.
    pub violations: Vec<String>,
}

/// The body of `POST /admin/v1/payouts/release`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReleaseRequest {
    /// Who asks; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Why; it is public.
    pub reason: String,
    /// The payout that is meant; when not given, the open one.
    #[serde(default)]
    pub payout_id: Option<u64>,
}

/// The body of `POST /admin/v1/settings`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SettingsRequest {
    /// Who asks; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Why.
    pub reason: String,
    /// The settings as they shall be; one that came after 0.1.0 stays as it is when it is left out.
    pub settings: AdminSettings,
    /// The settings that whoever asks believes in force; when given and wrong, nothing changes.
    #[serde(default)]
    pub replaces: Option<AdminSettings>,
}

/// The answer to a change that was made: it is committed and applied.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Changed {
    /// Log index of the change.
    pub index: u64,
    /// What was changed.
    pub change: ChangeName,
    /// The payout that it is about; null when it is about none.
    pub payout_id: Option<u64>,
}

impl From<view::Approval> for Approval {
    fn from(approval: view::Approval) -> Self {
        Self {
            author: approval.author,
            reason: approval.reason,
            approved_at_ms: approval.approved_at_ms,
        }
    }
}
