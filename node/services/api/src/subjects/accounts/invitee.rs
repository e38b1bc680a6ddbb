//! Viewing and accepting an operator invitation. Only the panel's listener serves these endpoints,
//! and the link's secret replaces a session.

use axum::response::Response;
use axum::routing::MethodFilter;
use axum::{Json, Router};
use raftpool_ledger::command::AcceptInvitation;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::users::credential_hash;
use raftpool_ledger::view::Invitation;
use raftpool_secrets::password;

use super::invitation_types::{AcceptRequest, InvitationLookup, InvitationOffer};
use crate::auth::AccountRequest;
use crate::foundation::endpoint::{self, Endpoint};
use crate::foundation::issuer::random_id;
use crate::foundation::{JsonBody, Problem, QueryParams, no_content, parse_body, problem};

pub(crate) fn router<S: Clone + Send + Sync + 'static>() -> Router<S> {
    endpoint::router(&[
        Endpoint::new(MethodFilter::POST, "/admin/v1/invitation", show, ()),
        Endpoint::new(MethodFilter::POST, "/admin/v1/invitation/accept", accept, ()),
    ])
}

/// `POST /admin/v1/invitation`. Read-only, but uses POST to keep the secret out of the URL.
async fn show(
    _: QueryParams,
    request: AccountRequest,
    body: JsonBody<InvitationLookup>,
) -> Result<Json<InvitationOffer>, Problem> {
    let input = parse_body(body)?;
    let invitation = find(&request, &input.secret).await?;
    let is_required = request
        .service
        .lookup(|view, _| view.operators_need_second_factor(&view.settings()?.unwrap_or_default()));
    Ok(Json(InvitationOffer {
        invitation: invitation.into(),
        requires_second_factor: is_required.await?,
        password_chars_min: password::CHARS_MIN,
    }))
}

/// `POST /admin/v1/invitation/accept`
async fn accept(
    _: QueryParams,
    request: AccountRequest,
    body: JsonBody<AcceptRequest>,
) -> Result<Response, Problem> {
    let (service, input) = (&request.service, parse_body(body)?);
    let Invitation { name, hash, .. } = find(&request, &input.secret).await?;
    let user_id = random_id(&*service.issuer);
    let sealed = service.accounts.seal_password(&*service.issuer, user_id, &name, &input.password);
    let command = AcceptInvitation { hash, user_id, sealed_password: sealed.await? };
    let index = service.propose_as(&name, Body::AcceptInvitation(command)).await?;
    tracing::info!(account = user_id, index, "operator invitation accepted");
    Ok(no_content(index))
}

async fn find(request: &AccountRequest, secret: &str) -> Result<Invitation, Problem> {
    request.count_attempt()?;
    // It may have just been created or revoked through another node.
    request.service.linearize().await?;
    let hash = credential_hash(secret);
    let open = request.service.lookup(|view, now_ms| view.invitations(now_ms));
    let found = open.await?.into_iter().find(|each| each.hash == hash);
    let detail = "this invitation has expired, was revoked or has already been used; ask an owner \
                  for a new one";
    found.ok_or_else(|| Problem::new(problem::NOT_FOUND, detail))
}
