//! Cluster status and membership changes.

use axum::extract::Path;
use axum::{Extension, Json};
use raftpool_health::merge_coin_findings;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::node_invitations::invitation_id;

use super::types::{
    ClusterStatus, MemberChangeResponse, MemberRequest, NodeInvitation, NodeInvitations,
};
use crate::foundation::admin::{Admin, AdminResult, Author, Peer, check_operator};
use crate::foundation::input::shorten;
use crate::foundation::node::control::{MemberChangeError, MemberChangeStatus};
use crate::foundation::node::types::MemberChange;
use crate::foundation::{At, JsonBody, Problem, QueryParams, parse_body, problem};

pub(crate) async fn status(admin: Admin, _: QueryParams) -> AdminResult<Json<ClusterStatus>> {
    // A script asks right after it has edited a file.
    admin.control.compare_files().await;
    Ok(Json(status_of_all_coins(&admin, |_, _| {}).await))
}

pub(crate) async fn invitations(
    admin: Admin,
    params: QueryParams,
) -> AdminResult<At<NodeInvitations>> {
    admin.catch_up().await?;
    let now_ms = admin.now_ms();
    let recorded = admin.reader.read(params.min_index, |view| view.node_invitations()).await?;
    Ok(recorded.map(|mut invitations| {
        invitations.retain(|it| it.node_id == 0 && !it.is_cancelled && it.expires_at_ms > now_ms);
        let items = invitations.iter().map(|it| NodeInvitation {
            id: invitation_id(&it.hash),
            created_at_ms: it.created_at_ms,
            expires_at_ms: it.expires_at_ms,
            replaces_node_id: Some(it.replaces_node_id).filter(|node_id| *node_id != 0),
            is_mining_only: it.is_mining_only,
        });
        NodeInvitations { items: items.collect() }
    }))
}

pub(crate) async fn change(
    admin: Admin,
    Extension(peer): Extension<Peer>,
    Path(name): Path<String>,
    body: JsonBody<MemberRequest>,
) -> AdminResult<Json<MemberChangeResponse>> {
    let MemberRequest { author, change } = parse_body(body)?;
    let author = match &change {
        MemberChange::Finalize { is_check: false, reason }
        | MemberChange::Invite { reason, .. }
        | MemberChange::Restrict { reason, .. }
        | MemberChange::CancelInvitation { reason, .. }
        | MemberChange::SetTime { reason, .. } => Author::new(author, reason, peer)?,
        _ => Author::without_reason(author, peer)?,
    };
    if name != change.name() {
        let detail = format!(
            "the path specifies \"{}\", but the body specifies \"{}\"",
            shorten(&name),
            change.name()
        );
        return Err(Problem::new(problem::BAD_BODY, detail));
    }
    let Author { name, uid, .. } = author;
    let is_change = change != MemberChange::JoinStatus;
    if is_change {
        check_operator(&*admin.control)?;
        tracing::info!(author = name, uid, ?change, "membership change requested");
    }
    let (is_done, is_unchanged, detail) = match admin.control.change(change, name.clone()).await {
        Ok(MemberChangeStatus::Done(detail)) => (true, false, detail),
        Ok(MemberChangeStatus::Unchanged(detail)) => (true, true, detail),
        Ok(MemberChangeStatus::InProgress(detail)) => (false, false, detail),
        Err(rejection) => return Err(problem_of(rejection)),
    };
    if is_change {
        tracing::info!(author = name, uid, is_done, detail, "membership change processed");
    }
    Ok(Json(MemberChangeResponse { is_done, is_unchanged, detail }))
}

fn problem_of(rejection: MemberChangeError) -> Problem {
    match rejection {
        MemberChangeError::Rejected(detail) => Problem::new(problem::MEMBERS_REFUSED, detail),
        MemberChangeError::NoLeader(detail) => Problem::new(
            problem::NOT_ACCEPTED,
            format!("{detail}; nothing has changed, so it is safe to retry"),
        ),
        MemberChangeError::Unknown(detail) => Problem::new(
            problem::OUTCOME_UNKNOWN,
            format!("{detail}; check `raftpool cluster status` before retrying"),
        ),
    }
}

/// Returns this coin's status with the findings of all coins. `amend` is first applied to each
/// coin's own status.
pub(crate) async fn status_of_all_coins(
    admin: &Admin,
    amend: impl Fn(CoinId, &mut ClusterStatus) + Send + Sync,
) -> ClusterStatus {
    let mut own = admin.control.status().await;
    amend(admin.coin_id, &mut own);
    let mut all = Vec::new();
    for coin in admin.coins.served().await {
        let id = coin.params.id;
        let findings = match admin.controls.get(&id) {
            Some(control) if id != admin.coin_id => {
                let mut status = control.status().await;
                amend(id, &mut status);
                status.findings
            }
            _ => own.findings.clone(),
        };
        all.push((coin, findings));
    }
    merge_coin_findings(&mut own, all);
    own
}
