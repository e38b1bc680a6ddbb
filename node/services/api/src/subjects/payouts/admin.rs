//! Operator endpoints for payouts: pauses, approvals, cancellation, holds, abandonment, history
//! and simulation.

use std::sync::Arc;

use axum::extract::State;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    AbandonPayout, ApprovePayout, HoldAddress, PausePayouts, RejectPayout, ReleasePayout,
    RequestPayout,
};

use super::PayoutInspector;
use super::admin_types::{
    AbandonRequest, DecisionRequest, History, HistoryEntry, Hold, HoldRequest, Holds, PauseRequest,
    PayMinerRequest, ReleaseRequest, ResumeRequest, Simulation,
};
use super::readers::payment_proof;
use super::types::PaymentProof;
use crate::foundation::admin::{
    Admin, AdminResult, Author, Authored, Changed, body_address, change_requests,
};
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::dto::{Page, PageBack};
use crate::foundation::{
    At, ByName, OfPayout, PathParams, Problem, QueryParams, Rows, problem, query_params,
};

query_params! {
    /// A page of payouts.
    HistoryPage {
        /// Pagination cursor: the `next_before` value of the previous page.
        before: Option<u64>,
        /// Maximum number of items to return.
        limit: Rows,
        /// 1 includes the payees and their amounts.
        payees: Option<u64>,
    }
}

change_requests!(
    AbandonRequest,
    DecisionRequest,
    HoldRequest,
    PauseRequest,
    PayMinerRequest,
    ReleaseRequest,
    ResumeRequest
);

pub(crate) async fn history(
    admin: Admin,
    State(inspector): State<Arc<dyn PayoutInspector>>,
    params: QueryParams<HistoryPage>,
) -> AdminResult<At<History>> {
    let HistoryPage { before, limit, payees } = params.params;
    let with_payees = payees.is_some_and(|wanted| wanted > 0);
    let source = admin.source().await;
    let stable_topoheight = inspector.stable_topoheight().await;
    admin
        .reader
        .read(params.min_index, move |view| {
            let mut entries = Vec::new();
            for payout in view.payout_outlines(before, limit + 1)? {
                let stop = view.payout_stop(payout.id)?;
                let whole = if with_payees { view.payout(payout.id)? } else { None };
                let payees = whole.map(|whole| whole.payees);
                entries.push(HistoryEntry::new(payout, stop, stable_topoheight, payees));
            }
            let payouts = PageBack::new(entries, limit, |entry| entry.summary.id, |entry| entry);
            Ok(History { source, stable_topoheight, payouts })
        })
        .await
}

pub(crate) async fn proof(
    admin: Admin,
    PathParams(id): PathParams<OfPayout>,
    params: QueryParams,
) -> AdminResult<At<PaymentProof>> {
    let found = admin.reader.read(params.min_index, move |view| view.stored_payout(id)).await?;
    payment_proof(found.or_not_found(|| format!("payout {id} not found"))?)
}

pub(crate) async fn simulation(
    admin: Admin,
    State(inspector): State<Arc<dyn PayoutInspector>>,
    params: QueryParams,
) -> AdminResult<At<Simulation>> {
    let simulated = inspector.simulate().await;
    let simulated = simulated.map_err(|error| Problem::new(problem::NOT_SIMULATED, error))?;
    admin.reader.read(params.min_index, move |_| Ok(simulated)).await
}

pub(crate) async fn pause(
    admin: Admin,
    Authored(author, PauseRequest { reason, .. }): Authored<PauseRequest>,
) -> AdminResult<Changed> {
    let body = Body::PausePayouts(PausePayouts { paused: true, reason, ..PausePayouts::default() });
    admin.lock_and_propose(&author, ChangeKind::PayoutsPaused, body).await
}

pub(crate) async fn resume(
    admin: Admin,
    Authored(author, ResumeRequest { reason, pause_id, .. }): Authored<ResumeRequest>,
) -> AdminResult<Changed> {
    let pause_id = pause_id.unwrap_or(0);
    let _lock = admin.lock_changes().await?;
    let pauses = admin.reader.read(None, |view| view.pauses()).await?.value;
    let is_partial = pauses.len() > 1 || pauses.iter().any(|it| pause_id > 0 && it.id != pause_id);
    let change = if is_partial { ChangeKind::PauseEnded } else { ChangeKind::PayoutsResumed };
    let body = Body::PausePayouts(PausePayouts { reason, pause_id, ..PausePayouts::default() });
    admin.propose(&author, change, body).await
}

pub(crate) async fn release(
    admin: Admin,
    Authored(author, request): Authored<ReleaseRequest>,
) -> AdminResult<Changed> {
    let ReleaseRequest { reason, payout_id, .. } = request;
    let _lock = admin.lock_changes().await?;
    let payout_id = match payout_id {
        Some(id) => id,
        None => open_payout_id(&admin).await?,
    };
    // Capture the term now, so that the ledger rejects the command if it is appended in another
    // term.
    let term = admin.cluster.leadership().term;
    let body = Body::ReleasePayout(ReleasePayout { is_manual: true, payout_id, reason, term });
    let released = admin.propose(&author, ChangeKind::PayoutReleased, body).await?;
    Ok(Changed { payout_id: Some(payout_id), ..released })
}

/// Returns the ID of the only open payout, for requests that do not specify one.
async fn open_payout_id(admin: &Admin) -> Result<u64, Problem> {
    admin.catch_up().await?;
    let open = admin.reader.read(None, |view| view.open_payouts()).await?;
    let problem = match open.value.as_slice() {
        [only] => return Ok(only.id),
        [] => Problem::new(problem::OVERTAKEN, "there is no open payout"),
        several => {
            let ids = Vec::from_iter(several.iter().map(|payout| payout.id.to_string()));
            let ids = ids.join(", ");
            let detail = format!("payout_id: several payouts are open; specify one of {ids}");
            Problem::new(problem::BAD_BODY, detail)
        }
    };
    Err(problem.at_index(open.index))
}

pub(crate) async fn approve(
    admin: Admin,
    request: Authored<DecisionRequest>,
) -> AdminResult<Changed> {
    let build = |payout_id, reason| Body::ApprovePayout(ApprovePayout { payout_id, reason });
    approve_or_reject(&admin, request, ChangeKind::PayoutApproved, build).await
}

pub(crate) async fn reject(
    admin: Admin,
    request: Authored<DecisionRequest>,
) -> AdminResult<Changed> {
    let build = |payout_id, reason| Body::RejectPayout(RejectPayout { payout_id, reason });
    approve_or_reject(&admin, request, ChangeKind::PayoutRejected, build).await
}

/// Shared handler for both decisions. `build` creates the command from the payout ID and the
/// reason.
async fn approve_or_reject(
    admin: &Admin,
    Authored(author, DecisionRequest { reason, payout_id, .. }): Authored<DecisionRequest>,
    change: ChangeKind,
    build: impl FnOnce(u64, String) -> Body,
) -> AdminResult<Changed> {
    decide(admin, &author, change, payout_id, build(payout_id, reason)).await
}

pub(crate) async fn abandon(
    admin: Admin,
    State(inspector): State<Arc<dyn PayoutInspector>>,
    Authored(author, request): Authored<AbandonRequest>,
) -> AdminResult<Changed> {
    let AbandonRequest { reason, payout_id, is_forced, .. } = request;
    if is_forced {
        let (name, uid) = (&author.name, author.uid);
        tracing::warn!(author = name, uid, payout_id, "force-cancelling a payout");
    } else {
        check_nonce_used(&admin, &*inspector, payout_id)?;
    }
    // When forced, the nonce may still be unused. The next payout checks and reuses it if so, which
    // ensures that at most one of the two executes.
    let body = Body::AbandonPayout(AbandonPayout { payout_id, reason, keeps_nonce: is_forced });
    decide(&admin, &author, ChangeKind::PayoutAbandoned, payout_id, body).await
}

/// A signed payout may be abandoned only if the leader has observed on the chain that another
/// transaction superseded it.
fn check_nonce_used(
    admin: &Admin,
    inspector: &dyn PayoutInspector,
    payout_id: u64,
) -> AdminResult<()> {
    let detail = match inspector.nonce_of(payout_id) {
        Some(seen) if seen.is_used_by_another => return Ok(()),
        Some(_) if !admin.coins.get(admin.coin_id)?.params.is_implicit() => format!(
            "cannot confirm that another transaction has permanently superseded payout {payout_id}"
        ),
        Some(seen) => format!(
            "cannot confirm that another transaction has used nonce {} of payout {payout_id}: the \
             account's next nonce is {} at the chain tip and {} at the stable height",
            seen.nonce, seen.top_nonce, seen.stable_nonce
        ),
        None => {
            let leadership = admin.cluster.leadership();
            match leadership.leader_id {
                Some(leader) if !leadership.is_leader() => {
                    format!(
                        "this node does not track payouts; send the request to the leader, node \
                         {leader}"
                    )
                }
                _ => format!(
                    "this node has not yet observed the on-chain state of payout {payout_id}"
                ),
            }
        }
    };
    let detail = format!("{detail}; nothing has changed");
    Err(Problem::new(problem::MAY_EXECUTE, detail))
}

async fn decide(
    admin: &Admin,
    author: &Author,
    change: ChangeKind,
    payout_id: u64,
    body: Body,
) -> AdminResult<Changed> {
    let changed = admin.lock_and_propose(author, change, body).await?;
    Ok(Changed { payout_id: Some(payout_id), ..changed })
}

pub(crate) async fn holds(admin: Admin, params: QueryParams<ByName>) -> AdminResult<At<Holds>> {
    let ByName { after, limit } = params.params;
    let source = admin.source().await;
    admin
        .reader
        .read(params.min_index, move |view| {
            let holds = view.holds(after.as_deref(), limit + 1)?;
            let holds = Page::new(holds, limit, |hold| hold.miner.clone(), Hold::from);
            Ok(Holds { source, holds })
        })
        .await
}

pub(crate) async fn hold(
    admin: Admin,
    Authored(author, request): Authored<HoldRequest>,
) -> AdminResult<Changed> {
    let miner = body_address(&admin, &request.address)?;
    let change = if request.is_held { ChangeKind::AddressHeld } else { ChangeKind::AddressNotHeld };
    let HoldRequest { is_held, reason, hold_id, .. } = request;
    if is_held && hold_id.is_some() {
        return Err(Problem::field("hold_id", "must be omitted when a hold is placed"));
    }
    let hold_id = hold_id.unwrap_or(0);
    let command = HoldAddress { miner, is_held, reason, hold_id, ..HoldAddress::default() };
    admin.lock_and_propose(&author, change, Body::HoldAddress(command)).await
}

pub(crate) async fn pay_miner(
    admin: Admin,
    Authored(author, request): Authored<PayMinerRequest>,
) -> AdminResult<Changed> {
    let miner = body_address(&admin, &request.address)?;
    let values = serde_json::json!(["pay", miner, request.reason]);
    let author = author.with_operation(&admin, request.operation_id, &values)?;
    let body = Body::RequestPayout(RequestPayout { miner, reason: request.reason });
    let kind = ChangeKind::PayoutRequested;
    admin.once(&author, kind, admin.lock_and_propose(&author, kind, body)).await
}
