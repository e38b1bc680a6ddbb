//! Comparing restored books with the chain and the wallet, and booking what they lack.

use axum::extract::State;
use axum::routing::get;
use axum::{Extension, Router};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ExecutedSpend, PaidTo, ReconcilePayouts};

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

/// The path about it.
pub(super) fn router() -> Router<Admin> {
    Router::new().route(paths::RECONCILIATION.path(), get(look).post(reconcile))
}

/// `GET /admin/v1/payouts/reconciliation`
async fn look(State(admin): State<Admin>, asked: Asked) -> Answer<At<Reconciliation>> {
    let found = find(&admin).await?;
    let read = move |view: &raftpool_ledger::view::LedgerView<'_>| Reconciliation::new(view, found);
    admin.reader.read(asked.min_index, read).await
}

/// `POST /admin/v1/payouts/reconciliation`
async fn reconcile(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: Given<ReconcileRequest>,
) -> Answer<Changed> {
    let ReconcileRequest {
        author,
        reason,
        mut paid,
        write_off,
    } = of_body(body)?;
    let author = Author::new(author, &reason, peer)?;
    let _turn = admin.turn().await?;
    for transfer in &mut paid {
        transfer.address = address_of(&admin, &transfer.address)?;
    }
    // Looked at anew: the chain has gone on since the operator saw it.
    let mut found = find(&admin).await?;
    for spend in found.spends.iter_mut().filter(|it| it.payees.is_empty()) {
        found
            .problems
            .extend(state_payees(spend, &paid, &write_off).err());
    }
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
        changed = Some(
            admin
                .propose(&author, ChangeKind::PayoutsReconciled, body)
                .await?,
        );
    }
    changed.ok_or_else(|| Problem::new(problem::NOT_RECONCILED, "nothing was proposed".to_owned()))
}

/// Completes a transaction whose payees neither the wallet nor the ledger knows.
fn state_payees(
    spend: &mut ExecutedSpend,
    paid: &[StatedTransfer],
    write_off: &[String],
) -> Result<(), String> {
    let hash = hex::encode(&spend.tx_hash);
    let is_it = |text: &String| text.trim().eq_ignore_ascii_case(&hash);
    let stated = paid.iter().filter(|it| is_it(&it.tx_hash));
    spend.payees = Vec::from_iter(stated.map(|it| PaidTo {
        address: it.address.clone(),
        amount_atomic: u64::try_from(it.amount_atomic.0).unwrap_or(u64::MAX),
    }));
    spend.is_written_off = write_off.iter().any(is_it);
    let total: u128 = spend
        .payees
        .iter()
        .map(|it| u128::from(it.amount_atomic))
        .sum();
    let sent = spend.amount_atomic;
    match (spend.payees.is_empty(), spend.is_written_off) {
        (true, true) => Ok(()),
        (false, false) if total == u128::from(sent) => Ok(()),
        (false, false) => Err(format!(
            "transaction {hash} sent {sent} atomic units, but its stated transfers add up to {total}"
        )),
        _ => Err(format!(
            "transaction {hash} has unknown payees: either state them or write it off"
        )),
    }
}

async fn find(admin: &Admin) -> Answer<Finding> {
    let found = admin.payouts.reconciliation().await;
    found.map_err(|error| Problem::new(problem::NOT_RECONCILED, error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_payees_are_stated_in_full_or_written_off_but_not_both() {
        let state = |amounts: &[u64], write_off: &[String]| {
            let mut spend = ExecutedSpend {
                tx_hash: vec![0xab],
                amount_atomic: 10,
                ..ExecutedSpend::default()
            };
            let transfer = |amount: &u64| StatedTransfer {
                tx_hash: "AB".into(),
                address: format!("miner{amount}"),
                amount_atomic: (*amount).into(),
            };
            let paid = Vec::from_iter(amounts.iter().map(transfer));
            state_payees(&mut spend, &paid, write_off).ok()?;
            Some((spend.payees.len(), spend.is_written_off))
        };
        assert_eq!(state(&[4, 6], &[]), Some((2, false)));
        assert_eq!(state(&[], &["ab".into()]), Some((0, true)));
        assert_eq!(state(&[4], &[]), None);
        assert_eq!(state(&[], &["cd".into()]), None);
        assert_eq!(state(&[10], &["ab".into()]), None);
    }
}
