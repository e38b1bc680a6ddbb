//! Cluster status and membership changes.

use axum::extract::{Path, State};
use axum::{Extension, Json};

use super::body::{Answer, Given, of_body};
use super::changes::{Admin, Author, Peer};
use crate::control::{ChangeRefusal, MemberChanged};
use crate::dto::cluster::{ClusterStatus, MemberAnswer, MemberChange, MemberRequest};
use crate::parameters::Asked;
use crate::problem::{self, Problem};
use crate::typed::shorten;

/// `GET /admin/v1/cluster`
pub(super) async fn status(State(admin): State<Admin>, _: Asked) -> Answer<Json<ClusterStatus>> {
    Ok(Json(admin.status_of_all_coins(|_, _| {}).await))
}

/// `POST /admin/v1/cluster/init`, `add`, `promote`, `replace`, `remove`, `transfer`, `revoke`,
/// `finalize` and `set-time`
pub(super) async fn change(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    Path(name): Path<String>,
    body: Given<MemberRequest>,
) -> Answer<Json<MemberAnswer>> {
    let MemberRequest { author, change } = of_body(body)?;
    let author = match &change {
        MemberChange::Finalize { is_check: false, reason }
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
    tracing::info!(author = name, uid, ?change, "membership change requested");
    let (is_done, detail) = match admin.control.change(change, name.clone()).await {
        Ok(MemberChanged::Done(detail)) => (true, detail),
        Ok(MemberChanged::UnderWay(detail)) => (false, detail),
        Err(refusal) => return Err(problem_of(refusal)),
    };
    tracing::info!(author = name, uid, is_done, detail, "membership change processed");
    Ok(Json(MemberAnswer { is_done, detail }))
}

fn problem_of(refusal: ChangeRefusal) -> Problem {
    match refusal {
        ChangeRefusal::Refused(detail) => Problem::new(problem::MEMBERS_REFUSED, detail),
        ChangeRefusal::NotLed(detail) => Problem::new(
            problem::NOT_ACCEPTED,
            format!("{detail}; nothing has changed, so it is safe to retry"),
        ),
        ChangeRefusal::Unknown(detail) => Problem::new(
            problem::OUTCOME_UNKNOWN,
            format!("{detail}; check `raftpool cluster status` before retrying"),
        ),
    }
}
