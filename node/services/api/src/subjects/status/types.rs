//! The operator's summary.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::audit::types::ChangeByHand;
use crate::blocks::stray_types::StrayCounts;
use crate::foundation::admin::{ManualCredit, Source};
use crate::foundation::dto::Decimal;
use crate::payouts::admin_types::{Approval, MovedFunds, NonceStatus, Stop};
use crate::payouts::types::PayoutDetail;
use crate::settings::types::AdminSettings;

/// Response of `/admin/v1/status`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Status {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// The reasons of all pauses; null if payouts are not paused.
    pub payouts_paused_reason: Option<String>,
    /// The pauses, oldest first. Payouts resume when the last one has ended.
    #[serde(default)]
    pub pauses: Vec<Stop>,
    /// Why the pauses cannot all be ended yet; null if they can.
    pub resume_blocker: Option<String>,
    /// Description of the leader's current payout step, or of what it is waiting for; null if the
    /// leader does not respond.
    pub payout_step: Option<String>,
    /// Errors reported by the leader, including payout errors; empty if there are none.
    pub leader_errors: Vec<String>,
    /// All open (not yet final) payouts, oldest first.
    pub open_payouts: Vec<OpenPayout>,
    /// Counts of stray blocks: blocks that pay the pool but are not in the ledger.
    pub stray_blocks: StrayCounts,
    /// On-chain state of an open payout's nonce, as observed by this node while it is the leader;
    /// otherwise null.
    pub nonce: Option<NonceStatus>,
    /// The settings that are in effect; null until the pool is set up.
    pub settings: Option<AdminSettings>,
    /// The most recent manual changes, newest first.
    pub changes: Vec<ChangeByHand>,
    /// The changes in the panel that wait 48 hours or until they are confirmed, oldest first.
    #[serde(default)]
    pub waiting_moves: Vec<WaitingMove>,
}

/// A change by one operator in the panel, for which funds wait.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WaitingMove {
    /// The change's entry in the audit log.
    pub entry: ChangeByHand,
    /// What waits, such as "5 XEL in the fee accounts". The wording is for people, and may change.
    pub text: String,
    /// The amount that waits; 0 for a change of settings, and for a block that has not settled.
    pub amount_atomic: Decimal,
    /// When the wait ends without a confirmation.
    pub until_ms: u64,
}

/// A payout that is not yet final, with its approvals.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OpenPayout {
    /// The payout, with its signed transactions.
    #[serde(flatten)]
    pub payout: PayoutDetail,
    /// The approvals received so far.
    pub approvals: Vec<Approval>,
    /// Total number of approvals required: 0, 1 or 2.
    pub approvals_needed: u32,
    /// The moved funds in a payout that awaits approval, largest first.
    pub moved: Vec<MovedFunds>,
    /// The manual credits in a payout that awaits approval, largest first.
    #[serde(default)]
    pub manual_credits: Vec<ManualCredit>,
}
