//! Operator types for payouts: approvals, holds, history and simulation.

use std::collections::BTreeMap;

use raftpool_ledger::command::{Payee, StopKind};
use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::types::{PayoutSummary, Transfer, transfers_of};
use crate::foundation::admin::Source;
use crate::foundation::dto::enums::{LeftOutName, StopKindName};
use crate::foundation::dto::{Decimal, Page, PageBack};

/// Request body for `POST /admin/v1/payouts/approve` and `.../reject`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DecisionRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the decision. The reason for a rejection is public.
    pub reason: String,
    /// Payout ID.
    pub payout_id: u64,
}

/// Request body for `POST /admin/v1/payouts/abandon`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AbandonRequest {
    pub author: String,
    /// The reason is public.
    pub reason: String,
    pub payout_id: u64,
    /// Whether the operator asserts that none of the payout's transactions can execute, overriding
    /// the node's own check.
    #[serde(default)]
    pub is_forced: bool,
}

/// Request body for `POST /admin/v1/holds`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change. It is visible only to operators.
    pub reason: String,
    /// The miner's address.
    pub address: String,
    /// True adds a hold; false removes one.
    pub is_held: bool,
    /// ID of the hold to remove. It may be omitted if the author has placed exactly one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold_id: Option<u64>,
}

/// Request body for `POST /admin/v1/miners/pay`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PayMinerRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change. It is visible only to operators.
    pub reason: String,
    /// The miner's address.
    pub address: String,
    /// On the admin socket, a request with the same ID returns this one's result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(ignore)]
    pub operation_id: Option<String>,
}

/// Response of `GET /admin/v1/holds`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Holds {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// The addresses whose payouts are on hold.
    #[serde(flatten)]
    pub holds: Page<Hold>,
}

/// The holds on the payouts of an address.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Hold {
    /// The miner's address.
    pub address: String,
    /// Its first hold.
    #[serde(flatten)]
    pub first: Stop,
    /// Its further holds.
    #[serde(default)]
    pub queued: Vec<Stop>,
}

/// One hold on an address, or one pause of all payouts.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Stop {
    /// The ID by which a request ends it; null until command version 20 is finalized.
    pub id: Option<u64>,
    /// What placed it.
    #[serde(default = "operator_kind")]
    pub kind: StopKindName,
    /// Its reason.
    pub reason: String,
    /// Its start time.
    pub since_ms: u64,
    /// Its author; empty for a pause from before command version 20.
    pub author: String,
    /// Whether it is a hold that Support placed. Ending any other needs a cashier.
    #[serde(default)]
    pub is_by_support: bool,
}

/// Request body for `POST /admin/v1/payouts/pause`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PauseRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the pause. It is public.
    pub reason: String,
}

/// Request body for `POST /admin/v1/payouts/resume`, which ends one pause.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ResumeRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// ID of the pause to end. It may be omitted if the author has placed exactly one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pause_id: Option<u64>,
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

/// Response of `GET /admin/v1/payouts`: the payout history, newest first.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct History {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// Topoheight up to which the chain is final; null if no daemon responds.
    pub stable_topoheight: Option<u64>,
    /// The payouts.
    #[serde(flatten)]
    pub payouts: PageBack<HistoryEntry>,
}

/// A payout in the history.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct HistoryEntry {
    /// Totals and status.
    #[serde(flatten)]
    pub summary: PayoutSummary,
    /// Number of stable blocks since, and including, the block that executed the payout; null
    /// unless confirmed and known.
    pub confirmations: Option<u64>,
    /// The operators who approved the payout; null if it has no approval.
    pub approved_by: Option<String>,
    /// Who abandoned the payout, or the operator who rejected or cancelled it; otherwise null.
    #[serde(default)]
    pub stopped_by: Option<String>,
    /// Whether `stopped_by` rejected the payout.
    #[serde(default)]
    pub is_rejected: bool,
    /// The transfer to each recipient; null unless requested.
    pub transfers: Option<Vec<Transfer>>,
}

/// On-chain state of the open payout's nonce, as observed by the leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = NonceInsight)]
pub struct NonceStatus {
    /// Payout ID.
    pub payout_id: u64,
    /// The nonce that the payout is bound to.
    pub nonce: u64,
    /// Next nonce of the pool's account at the stable topoheight.
    pub stable_nonce: u64,
    /// Next nonce of the pool's account at the tip of the chain.
    pub top_nonce: u64,
    /// Topoheight up to which the chain is final.
    pub stable_topoheight: u64,
    /// Whether the nonce has been permanently used by a transaction that does not belong to this
    /// payout.
    pub is_used_by_another: bool,
    /// Time of the observation.
    pub at_ms: u64,
}

/// Response of `GET /admin/v1/payouts/simulation`: the result that a payout run would have now.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Simulation {
    /// Conditions that currently block a payout; empty if a payout would be reserved.
    pub obstacles: Vec<String>,
    /// The transfers that would be sent.
    pub payees: Vec<Transfer>,
    /// Total that would be debited from balances.
    pub debit_atomic: Decimal,
    /// Amount that would be taken from pool fees to cover the network fee.
    pub pool_fee_budget_atomic: Decimal,
    /// Whether the payout would need operator approval.
    pub needs_approval: bool,
    /// Miners with a balance that would be excluded, largest balance first; at most 100.
    pub left_out: Vec<LeftOut>,
    /// Number of all excluded miners, by reason.
    pub left_out_counts: BTreeMap<String, u64>,
    /// Whether every miner was checked.
    pub is_complete: bool,
    /// Whether the node is the leader, and therefore knows which recipients the wallet recently
    /// rejected.
    pub is_leading: bool,
}

/// A miner with a balance that would be excluded from a payout.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct LeftOut {
    /// The miner's address.
    pub address: String,
    /// The miner's balance.
    pub balance_atomic: Decimal,
    /// Reason for the exclusion.
    pub reason: LeftOutName,
    /// The payout threshold, the reason for the hold, the end of a wait, or the reason that the wallet
    /// rejected the address; otherwise null.
    pub detail: Option<String>,
}

/// Payments that the wallet sent before this pool's first payout.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct PastPayments {
    /// The known transfers, by recipient.
    pub recipients: Vec<PastRecipient>,
    /// Number of transactions whose recipients are unknown to the wallet.
    pub unexplained_transactions: u64,
}

/// The wallet's past transfers to one recipient.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PastRecipient {
    /// The plain address.
    pub address: String,
    /// The data of an integrated address, as JSON text.
    pub data: Option<String>,
    /// Sum of all transfers.
    pub total_atomic: Decimal,
    /// Amount of the latest transfer.
    pub last_atomic: Decimal,
    /// Transaction hash of the latest transfer.
    pub last_tx_hash: String,
}

impl Hold {
    /// Returns every hold on the address.
    pub fn stops(&self) -> impl Iterator<Item = &Stop> {
        std::iter::once(&self.first).chain(&self.queued)
    }
}

impl From<view::Hold> for Hold {
    fn from(hold: view::Hold) -> Self {
        let mut stops = hold.stops.into_iter();
        let first = stops.next().unwrap_or_default().into();
        Self { address: hold.miner, first, queued: stops.map(Stop::from).collect() }
    }
}

impl From<view::Stop> for Stop {
    fn from(stop: view::Stop) -> Self {
        Self {
            id: (stop.id > 0).then_some(stop.id),
            kind: stop.kind().into(),
            reason: stop.reason,
            since_ms: stop.since_ms,
            author: stop.author,
            is_by_support: stop.is_by_support,
        }
    }
}

fn operator_kind() -> StopKindName {
    StopKind::Operator.into()
}

impl HistoryEntry {
    pub(crate) fn new(
        payout: view::PayoutOutline,
        stop: Option<view::PayoutStop>,
        stable_topoheight: Option<u64>,
        payees: Option<Vec<Payee>>,
    ) -> Self {
        let summary = PayoutSummary::for_operators(&payout);
        let executed = summary.topoheight.zip(stable_topoheight);
        let authors = payout.approvers.into_iter();
        let abandoned_by = match payout.status {
            view::PayoutStatus::Abandoned { author, .. } => Some(author),
            _ => None,
        };
        Self {
            is_rejected: stop.as_ref().is_some_and(|stop| stop.is_rejection),
            stopped_by: stop.map(|stop| stop.author).or(abandoned_by),
            confirmations: executed.map(|(at, stable)| (stable + 1).saturating_sub(at)),
            summary,
            approved_by: authors.reduce(|first, second| format!("{first}, {second}")),
            transfers: payees.map(transfers_of),
        }
    }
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

impl From<view::Approval> for Approval {
    fn from(approval: view::Approval) -> Self {
        Self {
            author: approval.author,
            reason: approval.reason,
            approved_at_ms: approval.approved_at_ms,
        }
    }
}
