//! Compares a restored ledger with the chain and the wallet, and records the missing payouts.

use axum::extract::State;
use axum::routing::get;
use axum::{Extension, Router};
use raftpool_ledger::command::ReconcilePayouts;
use raftpool_ledger::command::command::Body;

use super::body::{Answer, Given, address_of, of_body};
use super::changes::{Admin, Author, Peer};
use crate::dto::admin::Changed;
use crate::dto::names::ChangeKind;
use crate::dto::reconcile::{ReconcileRequest, Reconciliation, StatedTransfer};
use crate::parameters::Asked;
use crate::paths;
use crate::payouts::Finding;
use crate::problem::{self, Problem};
use crate::reading::At;

pub(super) fn router() -> Router<Admin> {
    Router::new().route(paths::RECONCILIATION.path(), get(look).post(reconcile))
}

/// `GET /admin/v1/payouts/reconciliation`
async fn look(State(admin): State<Admin>, asked: Asked) -> Answer<At<Reconciliation>> {
    let found = find(&admin, Vec::new(), Vec::new()).await?;
    let read = move |view: &raftpool_ledger::view::LedgerView<'_>| Reconciliation::new(view, found);
    admin.reader.read(asked.min_index, read).await
}

/// `POST /admin/v1/payouts/reconciliation`
async fn reconcile(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: Given<ReconcileRequest>,
) -> Answer<Changed> {
    let ReconcileRequest { author, reason, mut paid, write_off } = of_body(body)?;
    let author = Author::new(author, &reason, peer)?;
    let _turn = admin.turn().await?;
    for transfer in &mut paid {
        transfer.address = address_of(&admin, &transfer.address)?;
    }
    // Compare again, because the chain has advanced since the operator's preview.
    let mut found = find(&admin, paid, write_off).await?;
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

async fn find(admin: &Admin, paid: Vec<StatedTransfer>, write_off: Vec<String>) -> Answer<Finding> {
    let found = admin.payouts.reconciliation(paid, write_off).await;
    found.map_err(|error| Problem::new(problem::NOT_RECONCILED, error))
}
