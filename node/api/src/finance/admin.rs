//! The pool's own fees and income.

use axum::extract::State;
use axum::routing::{get, post};
use axum::{Extension, Router};
use raftpool_ledger::command::WithdrawFees;
use raftpool_ledger::command::command::Body;

use super::types::{FeeRecipient, IncomePage, PoolFees, WithdrawRequest};
use crate::admin::body::{AdminResult, JsonBody, body_address, parse_body};
use crate::admin::changes::{Admin, Author, Peer};
use crate::admin::types::Changed;
use crate::dto::enums::ChangeKind;
use crate::http::parameters::{QueryParams, query_params};
use crate::http::reading::At;
use crate::paths;
use crate::settings::review;

/// Maximum number of journal entries read for one page of income.
const INCOME_ENTRIES_MAX: usize = 20_000;

pub(crate) fn router() -> Router<Admin> {
    Router::new()
        .route(paths::POOL_FEES.path(), get(fees))
        .route(paths::WITHDRAW_FEES.path(), post(withdraw))
        .route(paths::INCOME.path(), get(income))
        .route(paths::REVIEW_SETTINGS.path(), post(review::review))
}

/// `GET /admin/v1/fees`
async fn fees(State(admin): State<Admin>, params: QueryParams) -> AdminResult<At<PoolFees>> {
    admin
        .reader
        .read(params.min_index, |view| {
            let fees = view.pool_fees()?;
            let shares = view.settings()?.unwrap_or_default().fee_recipients_bps;
            let recipient = |(address, share_bps)| FeeRecipient { address, share_bps };
            Ok(PoolFees {
                available_atomic: fees.available_atomic.into(),
                retained_atomic: fees.retained_atomic.into(),
                next_withdrawal: fees.next_withdrawal,
                recipients: shares.into_iter().map(recipient).collect(),
            })
        })
        .await
}

/// `POST /admin/v1/fees/withdraw`
async fn withdraw(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<WithdrawRequest>,
) -> AdminResult<Changed> {
    let request: WithdrawRequest = parse_body(body)?;
    let author = Author::new(request.author, &request.reason, peer)?;
    let body = Body::WithdrawFees(WithdrawFees {
        miner: body_address(&admin, &request.address)?,
        // The ledger rejects an amount this large and reports the limit.
        amount_atomic: u64::try_from(request.amount_atomic.0).unwrap_or(u64::MAX),
        number: request.number,
        reason: request.reason,
    });
    let _turn = admin.turn().await?;
    admin.propose(&author, ChangeKind::FundsMoved, body).await
}

query_params! {
    /// A page of income.
    IncomeQuery {
        /// Start of the period; the default is the beginning of the ledger.
        since_ms: Option<u64>,
        /// The `next_from_index` of the previous page.
        from_index: Option<u64>,
    }
}

/// `GET /admin/v1/income?since_ms=&from_index=`
async fn income(
    State(admin): State<Admin>,
    params: QueryParams<IncomeQuery>,
) -> AdminResult<At<IncomePage>> {
    let since_ms = params.params.since_ms.unwrap_or_default();
    let from_index = params.params.from_index.unwrap_or_default();
    admin
        .reader
        .read(params.min_index, move |view| {
            let page = view.income(since_ms, from_index, INCOME_ENTRIES_MAX)?;
            Ok(IncomePage::from(page))
        })
        .await
}
