//! Compares a restored ledger with the chain and the wallet, and records the missing payouts.

use axum::extract::State;
use axum::routing::get;
use axum::{Extension, Router};
use raftpool_ledger::command::ReconcilePayouts;
use raftpool_ledger::command::command::Body;

use super::reconcile_types::{ReconcileRequest, Reconciliation, StatedTransfer};
use crate::admin::body::{AdminResult, JsonBody, body_address, parse_body};
use crate::admin::changes::{Admin, Author, Peer};
use crate::admin::types::Changed;
use crate::dto::enums::ChangeKind;
use crate::http::parameters::QueryParams;
use crate::http::problem::{self, Problem};
use crate::http::reading::At;
use crate::paths;
use crate::payouts::ReconciliationReport;

pub(crate) fn router() -> Router<Admin> {
    Router::new().route(paths::RECONCILIATION.path(), get(preview).post(reconcile))
}

/// `GET /admin/v1/payouts/reconciliation`
async fn preview(
    State(admin): State<Admin>,
    params: QueryParams,
) -> AdminResult<At<Reconciliation>> {
    let found = compare_with_chain(&admin, Vec::new(), Vec::new()).await?;
    let read = move |view: &raftpool_ledger::view::LedgerView<'_>| Reconciliation::new(view, found);
    admin.reader.read(params.min_index, read).await
}

/// `POST /admin/v1/payouts/reconciliation`
async fn reconcile(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<ReconcileRequest>,
) -> AdminResult<Changed> {
    let ReconcileRequest { author, reason, mut paid, write_off } = parse_body(body)?;
    let author = Author::new(author, &reason, peer)?;
    let _turn = admin.turn().await?;
    for transfer in &mut paid {
        transfer.address = body_address(&admin, &transfer.address)?;
    }
    // Compare again, because the chain has advanced since the operator's preview.
    let mut found = compare_with_chain(&admin, paid, write_off).await?;
    found.problems.append(&mut found.payee_problems);
    if !found.problems.is_empty() {
        let detail = format!("{}; nothing has changed", found.problems.join("; "));
        return Err(Problem::new(problem::NOT_RECONCILED, detail));
    }
    let stable_height = found.stable_height;
    let spends = found.spends.into_iter().map(Some).chain([None]);
    let mut changed = None;
    for spend in spends {
        let is_complete = spend.is_none();
        let body = Body::ReconcilePayouts(ReconcilePayouts {
            spend,
            is_complete,
            stable_height,
            reason: reason.clone(),
        });
        changed = Some(admin.propose(&author, ChangeKind::PayoutsReconciled, body).await?);
    }
    changed.ok_or_else(|| Problem::new(problem::NOT_RECONCILED, "nothing was proposed".to_owned()))
}

async fn compare_with_chain(
    admin: &Admin,
    paid: Vec<StatedTransfer>,
    write_off: Vec<String>,
) -> AdminResult<ReconciliationReport> {
    let found = admin.payouts.reconciliation(paid, write_off).await;
    found.map_err(|error| Problem::new(problem::NOT_RECONCILED, error))
}
