//! Moving funds between accounts, and reversing or confirming a move.

use std::sync::Arc;

use axum::extract::State;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, ConfirmMove, MoveFunds, ReverseMove};
use raftpool_ledger::view::account_by_name;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use crate::foundation::admin::{
    Admin, AdminResult, Author, Authored, Changed, body_address, change_requests,
};
use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::input::shorten;
use crate::foundation::{Problem, problem};
use crate::payouts::PayoutInspector;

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
    /// On the admin socket, a request with the same ID returns this one's result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(ignore)]
    pub operation_id: Option<String>,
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
    /// On the admin socket, a request with the same ID returns this one's result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(ignore)]
    pub operation_id: Option<String>,
}

/// Request body for `POST /admin/v1/funds/confirm`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfirmMoveRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the confirmation.
    pub reason: String,
    /// Log index of one of the `waiting_moves` of `GET /admin/v1/status`.
    pub index: u64,
}

change_requests!(MoveRequest, ReverseRequest, ConfirmMoveRequest);

pub(crate) async fn move_funds(
    admin: Admin,
    State(payouts): State<Arc<dyn PayoutInspector>>,
    Authored(author, request): Authored<MoveRequest>,
) -> AdminResult<Changed> {
    let MoveRequest { reason, from, to, miner, amount_atomic, is_forced, number, .. } = request;
    let account = |field: &str, name: &str| {
        account_by_name(name).ok_or_else(|| {
            let detail = format!("{field}: unknown account \"{}\"", shorten(name));
            Problem::new(problem::BAD_BODY, detail)
        })
    };
    let (from, to) = (account("from", &from)?, account("to", &to)?);
    let amount_atomic = u64::try_from(amount_atomic.0).map_err(|_| {
        Problem::new(problem::BAD_BODY, "amount_atomic: exceeds the maximum amount")
    })?;
    let miner = miner.map(|miner| body_address(&admin, &miner)).transpose()?;
    let values = json!(["move", from as i32, to as i32, miner, amount_atomic, reason]);
    let author = author.with_operation(&admin, request.operation_id, &values)?;
    let body = Body::MoveFunds(MoveFunds {
        from: from.into(),
        to: to.into(),
        miner: miner.unwrap_or_default(),
        amount_atomic,
        reason,
        allows_debt: is_forced && from == Account::Mature,
        number: number.unwrap_or(0),
    });
    let change = async {
        let _lock = admin.lock_changes().await?;
        if from == Account::Deposits && !is_forced {
            check_in_wallet(&admin, &author, &*payouts, amount_atomic).await?;
        }
        admin.propose(&author, ChangeKind::FundsMoved, body).await
    };
    admin.once(&author, ChangeKind::FundsMoved, change).await
}

pub(crate) async fn reverse(
    admin: Admin,
    Authored(author, request): Authored<ReverseRequest>,
) -> AdminResult<Changed> {
    let ReverseRequest { reason, index, operation_id, .. } = request;
    let author = author.with_operation(&admin, operation_id, &json!(["reverse", index, reason]))?;
    let body = Body::ReverseMove(ReverseMove { index, reason });
    let _lock = admin.lock_changes().await?;
    let action = admin.reader.read(None, move |view| view.reversal_action(index)).await?.value;
    let kind = ChangeKind::of_reversal(action);
    admin.once(&author, kind, admin.propose(&author, kind, body)).await
}

pub(crate) async fn confirm(
    admin: Admin,
    Authored(author, request): Authored<ConfirmMoveRequest>,
) -> AdminResult<Changed> {
    let ConfirmMoveRequest { reason, index, .. } = request;
    let body = Body::ConfirmMove(ConfirmMove { index, reason });
    admin.lock_and_propose(&author, ChangeKind::MoveConfirmed, body).await
}

/// Rejects an amount that exceeds the wallet's surplus over the ledger's accounts (guarantee P4).
pub(crate) async fn check_in_wallet(
    admin: &Admin,
    author: &Author,
    payouts: &dyn PayoutInspector,
    amount_atomic: u64,
) -> AdminResult<()> {
    let currency = admin.currency()?;
    let problem = match payouts.wallet_surplus_atomic().await {
        Ok(surplus) if surplus >= amount_atomic.into() => return Ok(()),
        Ok(surplus) if surplus < 0 => format!(
            "the wallet holds {} less than the ledger's accounts",
            currency.amount(surplus.unsigned_abs())
        ),
        Ok(surplus) => format!(
            "the wallet holds only {} more than the ledger's accounts, but {} is required: send \
             the coins first",
            currency.amount(surplus.unsigned_abs()),
            currency.amount(amount_atomic)
        ),
        Err(error) => format!("cannot check the amount against the wallet: {error}"),
    };
    let skip = if author.is_panel() { "" } else { " (--force skips this check)" };
    let detail = format!("{problem}; nothing has changed{skip}");
    Err(Problem::new(problem::NOT_IN_WALLET, detail))
}
