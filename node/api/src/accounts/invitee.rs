//! Viewing and accepting an operator invitation. Only the panel's listener serves these endpoints,
//! and the link's secret replaces a session.

use axum::response::Response;
use axum::routing::post;
use axum::{Json, Router};
use raftpool_ledger::command::AcceptInvitation;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::users::credential_hash;
use raftpool_ledger::view::Invitation;
use raftpool_secrets::password;

use super::{Visit, random_id};
use crate::dto::invitation::{AcceptRequest, InvitationLookup, InvitationOffer};
use crate::parameters::Asked;
use crate::private::{Given, done, of_body};
use crate::problem::{self, Problem};

pub(crate) fn router<S: Clone + Send + Sync + 'static>() -> Router<S> {
    Router::new()
        .route("/admin/v1/invitation", post(show))
        .route("/admin/v1/invitation/accept", post(accept))
}

/// `POST /admin/v1/invitation`. Read-only, but uses POST to keep the secret out of the URL.
async fn show(
    _: Asked,
    visit: Visit,
    body: Given<InvitationLookup>,
) -> Result<Json<InvitationOffer>, Problem> {
    let given = of_body(body)?;
    let invitation = find(&visit, &given.secret).await?;
    let is_required = visit
        .desk
        .look(|view, _| view.operators_need_second_factor(&view.settings()?.unwrap_or_default()));
    Ok(Json(InvitationOffer {
        invitation: invitation.into(),
        requires_second_factor: is_required.await?,
        password_chars_min: password::CHARS_MIN,
    }))
}

/// `POST /admin/v1/invitation/accept`
async fn accept(_: Asked, visit: Visit, body: Given<AcceptRequest>) -> Result<Response, Problem> {
    let (desk, given) = (&visit.desk, of_body(body)?);
    let Invitation { name, hash, .. } = find(&visit, &given.secret).await?;
    let user_id = random_id(&*desk.issuer);
    let sealed = desk.accounts.seal_password(&*desk.issuer, user_id, &name, &given.password);
    let command = AcceptInvitation { hash, user_id, sealed_password: sealed.await? };
    let index = desk.propose(Body::AcceptInvitation(command)).await?;
    tracing::info!(account = user_id, index, "operator invitation accepted");
    Ok(done(index))
}

async fn find(visit: &Visit, secret: &str) -> Result<Invitation, Problem> {
    visit.attempt()?;
    // It may have just been created or revoked through another node.
    visit.desk.confirm().await?;
    let hash = credential_hash(secret);
    let open = visit.desk.look(|view, now_ms| view.invitations(now_ms));
    let found = open.await?.into_iter().find(|each| each.hash == hash);
    let detail = "this invitation has expired, was revoked or has already been used; ask an owner \
                  for a new one";
    found.ok_or_else(|| Problem::new(problem::NOT_FOUND, detail))
}
