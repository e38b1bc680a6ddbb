//! Request and response types for the admin socket.
//!
//! The CLI uses the same types (see [`crate::server::paths`]), so they are both serialized and
//! deserialized.

use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::audit::types::ChangeByHand;
use crate::blocks::stray_types::StrayCounts;
use crate::finance::undo::Undone;
use crate::foundation::admin::Source;
use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::ChangeName;
use crate::payouts::admin_types::NonceStatus;
use crate::payouts::types::PayoutDetail;
use crate::settings::types::AdminSettings;

/// Response of `/admin/v1/status`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Status {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// The reason that payouts are paused; null if they are not paused.
    pub payouts_paused_reason: Option<String>,
    /// Why a request to resume payouts would be rejected; null if it would not.
    pub resume_blocker: Option<String>,
    /// Description of the leader's current payout step, or of what it is waiting for; null if the
    /// leader does not respond.
    pub payout_step: Option<String>,
    /// Errors reported by the leader, including payout errors; empty if there are none.
    pub leader_errors: Vec<String>,
    /// All open (not yet final) payouts, oldest first.
    pub open_payouts: Vec<OpenPayout>,
    /// The first of `open_payouts`. Only the command line of 0.10.0 reads it.
    pub open_payout: Option<PayoutDetail>,
    /// The approvals of `open_payout`. Only the command line of 0.10.0 reads them.
    #[serde(default)]
    pub approvals: Vec<Approval>,
    /// The approvals that `open_payout` requires. Only the command line of 0.10.0 reads it.
    #[serde(default)]
    pub approvals_needed: u32,
    /// Counts of stray blocks: blocks that pay the pool but are not in the ledger.
    pub stray_blocks: StrayCounts,
    /// On-chain state of an open payout's nonce, as observed by this node while it is the leader;
    /// otherwise null.
    pub nonce: Option<NonceStatus>,
    /// The current settings; null until the pool is set up.
    pub settings: Option<AdminSettings>,
    /// The most recent manual changes, newest first.
    pub changes: Vec<ChangeByHand>,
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
}

/// A part of a payment that one operator moved to its recipient while two approvals were required.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MovedFunds {
    /// The recipient.
    pub address: String,
    /// The amount.
    pub amount_atomic: Decimal,
    /// The operator; null if no recent audit entry names the recipient, as with a bonus.
    pub author: Option<String>,
    /// Name of the ledger account that the funds came from; null if `author` is.
    pub from_account: Option<String>,
    /// The miner whose balance the funds came from, if any.
    pub from_address: Option<String>,
}

impl From<view::Move> for MovedFunds {
    fn from(moved: view::Move) -> Self {
        let origin = moved.origin.as_ref();
        Self {
            address: moved.to,
            amount_atomic: moved.amount_atomic.into(),
            author: origin.map(|it| it.author.clone()),
            from_account: origin.map(|it| view::account_name(it.account).to_owned()),
            from_address: origin.and_then(|it| it.miner.clone()),
        }
    }
}

/// An operator's approval to sign a payout.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Approval {
    /// The approving operator.
    pub author: String,
    /// Reason for the approval.
    pub reason: String,
    /// Time of the approval.
    pub approved_at_ms: u64,
}

/// Response of `GET /admin/v1/settings`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SettingsInForce {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// The current settings; null until the pool is set up.
    pub settings: Option<AdminSettings>,
}

/// Request body for `POST /admin/v1/payouts/pause` and `.../resume`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PauseRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change. The reason for a pause is public.
    pub reason: String,
}

/// Request body for `POST /admin/v1/funds/move`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MoveRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// Name of the source ledger account.
    pub from: String,
    /// Name of the destination ledger account.
    pub to: String,
    /// The miner whose balance changes, if `from` or `to` is "mature".
    #[serde(default)]
    pub miner: Option<String>,
    /// Amount to move.
    pub amount_atomic: Decimal,
    /// Accept a deposit that the wallet does not show, or a debit of coins that have already left.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_forced: bool,
    /// `next_move` from `GET /admin/v1/fees`. If it is given, a repeated request is rejected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<u64>,
}

/// Request body for `POST /admin/v1/wallet/move`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MoveWalletRequest {
    pub author: String,
    pub reason: String,
    /// The network, as in the configuration.
    pub network: String,
    /// Address of the new wallet.
    pub address: String,
}

/// Request body for `POST /admin/v1/funds/reverse`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReverseRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// Log index of the move, as shown in the audit log.
    pub index: u64,
}

/// Response of `GET /admin/v1/ledger/verify`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Verified {
    /// Digest of the verified ledger, in hexadecimal.
    pub digest: String,
    /// A description of each violated invariant; empty if all hold.
    pub violations: Vec<String>,
}

/// Request body for `POST /admin/v1/payouts/release`, which cancels a payout.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReleaseRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the cancellation. It is public.
    pub reason: String,
    /// ID of the payout; may be omitted if exactly one payout is open.
    #[serde(default)]
    pub payout_id: Option<u64>,
}

/// Request body for `POST /admin/v1/settings`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SettingsRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// The new settings. An omitted setting keeps its current value.
    pub settings: AdminSettings,
    /// The expected current settings. If they are given and do not match, nothing is changed.
    #[serde(default)]
    pub replaces: Option<AdminSettings>,
}

/// The result of a change that has been committed and applied.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Changed {
    /// Log index of the change.
    pub index: u64,
    /// The type of change.
    pub change: ChangeName,
    /// The type of change in the words of the audit log.
    pub title: String,
    /// ID of the affected payout; null if the change does not concern a payout.
    #[schema(required = true)]
    pub payout_id: Option<u64>,
    /// Present and true if this change from the panel makes the payouts of the next 24 hours count
    /// together towards the approval limit.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub starts_cumulative_period: bool,
    /// What a reversal, debit or hold meant for payments; absent if it concerned none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undone: Option<Undone>,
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
