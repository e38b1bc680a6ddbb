//! The parts that admin responses share.

use axum::http::HeaderValue;
use axum::response::{IntoResponse, Response};
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::{operators, view};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::ChangeName;
use crate::foundation::problem::INDEX_HEADER;

/// The node that produced a response, and its view of the cluster.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
pub struct Source {
    /// ID of the responding node.
    pub node_id: u64,
    /// ID of the leader, if known.
    pub leader_id: Option<u64>,
    /// Current Raft term.
    pub term: u64,
    /// Whether the response includes everything committed before the request. If no leader confirms
    /// this, the data may be stale.
    pub is_current: bool,
}

impl Source {
    pub(crate) fn new(leadership: Leadership, is_current: bool) -> Self {
        let Leadership { node_id, term, leader_id } = leadership;
        Self { node_id, leader_id, term, is_current }
    }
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
    /// Present and true if this is the result of an earlier request with the same `operation_id`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schema(ignore)]
    pub is_repeat: bool,
}

/// What a change would do if it were confirmed now.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
pub struct Preview {
    /// What needs attention first, such as an action of another operator.
    pub warnings: Vec<String>,
    /// The consequences.
    pub effects: Vec<String>,
    /// The manual credits in a payment that is to be approved, largest first.
    pub manual_credits: Vec<ManualCredit>,
    /// A statement that the operator must accept separately; null if there is none.
    #[schema(required = true)]
    pub acknowledgement: Option<String>,
    /// As the change's query parameter `binding`, it lets the change apply only while this preview
    /// holds. Figures that follow shares and blocks do not affect it.
    pub binding: String,
}

/// An operator's credit to a miner that is part of a payment.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct ManualCredit {
    /// Log index of the move, by which it is reversed.
    pub index: u64,
    /// Ledger time of the move.
    pub time_ms: u64,
    /// The operator.
    pub author: String,
    /// The operator's reason.
    pub reason: String,
    /// The credited address.
    pub address: String,
    /// The credited amount.
    pub amount_atomic: Decimal,
    /// The part of the amount that is in the payment.
    pub part_atomic: Decimal,
}

impl From<operators::ManualCredit> for ManualCredit {
    fn from(credit: operators::ManualCredit) -> Self {
        Self {
            index: credit.index,
            time_ms: credit.time_ms,
            author: credit.author,
            reason: credit.reason,
            address: credit.address,
            amount_atomic: credit.amount_atomic.into(),
            part_atomic: credit.part_atomic.into(),
        }
    }
}

/// What a reversal, debit or hold means for the payments to its addresses.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
pub struct Undone {
    /// The part that is in payments that have not left. They are cancelled and planned again.
    pub stopped_atomic: Decimal,
    /// The part that has already been signed or sent. For a debit, it becomes the miner's debt.
    pub too_late_atomic: Decimal,
}

impl From<view::Undone> for Undone {
    fn from(undone: view::Undone) -> Self {
        Self {
            stopped_atomic: undone.stopped_atomic.into(),
            too_late_atomic: undone.too_late_atomic.into(),
        }
    }
}

impl IntoResponse for Changed {
    fn into_response(self) -> Response {
        let index = HeaderValue::from(self.index);
        ([(INDEX_HEADER, index)], axum::Json(self)).into_response()
    }
}
