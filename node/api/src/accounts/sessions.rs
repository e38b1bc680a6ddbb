//! Login, logout, step-up and session revocation.

use axum::http::header;
use axum::response::Response;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{CredentialKind, LogIn, NewCredential};
use raftpool_ledger::view::User;
use raftpool_secrets::Purpose;

use super::keys::{self, OfCredential};
use super::{Caller, Entrance, Visit, bad_field, client, passkeys, proof, short_id};
use crate::dto::account::{AccountLogIn, Factors, LoggedIn};
use crate::parameters::Asked;
use crate::parameters::places::Named;
use crate::private::{Given, created, done, of_body};
use crate::problem::{self, Problem};

const HOUR_MS: u64 = 3_600_000;
const DAY_MS: u64 = 24 * HOUR_MS;

/// A session that is about to be created. Its secret is stored nowhere else.
pub(super) struct NewSession {
    text: String,
    time_ms: u64,
    pub(super) credential: NewCredential,
}

/// Logs in.
///
/// The session is returned in a cookie and is valid on every node.
#[utoipa::path(
    post,
    path = "/api/v1/account/session",
    tag = "accounts",
    request_body = AccountLogIn,
    responses((status = 201, description = "The session was created", body = LoggedIn))
)]
pub(super) async fn log_in(
    _: Asked,
    visit: Visit,
    body: Given<AccountLogIn>,
) -> Result<Response, Problem> {
    let answer = open(&visit, of_body(body)?).await;
    let result = match &answer {
        Ok(_) => "accepted",
        Err(problem) if problem.is(problem::LOGIN_WRONG) => {
            // Do not log the name, because users sometimes enter their password in that field.
            tracing::info!(ip = %visit.ip, entrance = ?visit.desk.entrance, "login failed");
            "wrong"
        }
        Err(problem) if problem.is(problem::TOO_MANY_REQUESTS) => "limited",
        Err(_) => return answer,
    };
    let logins = &visit.desk.accounts.logins;
    logins.with_label_values(&[result]).inc();
    answer
}

/// Logs out.
#[utoipa::path(
    delete,
    path = "/api/v1/account/session",
    tag = "accounts",
    responses((status = 204, description = "The session was ended")),
    security(("cookie" = []))
)]
pub(super) async fn log_out(_: Asked, caller: Caller) -> Result<Response, Problem> {
    let ending = Change::EndCredential(caller.credential.id);
    Ok(logged_out(&caller, caller.change(ending).await?))
}

/// Reauthenticates the current session (step-up).
///
/// For 5 minutes after a step-up or login, no request is rejected with `step_up_required`.
#[utoipa::path(
    post,
    path = "/api/v1/account/step-up",
    tag = "accounts",
    request_body = Factors,
    responses((status = 204, description = "The user was reauthenticated")),
    security(("cookie" = []))
)]
pub(super) async fn step_up(
    _: Asked,
    caller: Caller,
    body: Given<Factors>,
) -> Result<Response, Problem> {
    caller.session_only()?;
    caller.attempt()?;
    let user = Some(caller.record.clone());
    let lane = caller.desk.lane_for(caller.ip);
    let (_, proof) =
        proof::check(&caller, lane, user, of_body(body)?, caller.credential.id).await?;
    Ok(done(caller.change(Change::StepUp(proof)).await?))
}

/// Ends all of the account's sessions except the current one.
#[utoipa::path(
    delete,
    path = "/api/v1/account/sessions",
    tag = "accounts",
    responses((status = 204, description = "The other sessions were ended")),
    security(("cookie" = []))
)]
pub(super) async fn end_other_sessions(_: Asked, caller: Caller) -> Result<Response, Problem> {
    Ok(done(caller.change(Change::EndOtherSessions(true)).await?))
}

/// Ends one of the account's sessions.
#[utoipa::path(
    delete,
    path = "/api/v1/account/sessions/{id}",
    tag = "accounts",
    params(OfCredential),
    responses((status = 204, description = "The session was ended")),
    security(("cookie" = []))
)]
pub(super) async fn end_session(
    Named(id): Named<OfCredential>,
    _: Asked,
    caller: Caller,
) -> Result<Response, Problem> {
    let kinds = [CredentialKind::Session, CredentialKind::PanelSession];
    keys::end(&caller, id, &kinds, "session").await
}

/// Returns a response that clears the session cookie.
pub(super) fn logged_out(visit: &Visit, index: u64) -> Response {
    let mut response = done(index);
    let cookie = visit.set_cookie("", 0);
    response.headers_mut().insert(header::SET_COOKIE, cookie);
    response
}

impl NewSession {
    pub(super) async fn make(visit: &Visit, user: u64) -> Result<Self, Problem> {
        let desk = &visit.desk;
        let (time_ms, idle_ms) = match desk.entrance {
            Entrance::Public => (28 * DAY_MS, 7 * DAY_MS),
            Entrance::Panel => (8 * HOUR_MS, HOUR_MS / 2),
        };
        let (text, credential) = keys::draw(desk, desk.entrance.session_kind());
        let credential = NewCredential {
            label: client::label(visit.header("user-agent").unwrap_or_default()),
            expires_at_ms: desk.now_ms().await? + time_ms,
            idle_ms,
            sealed_origin: desk.seal(Purpose::CLIENT, user, visit.ip.to_string().as_bytes()),
            ..credential
        };
        Ok(Self { text, time_ms, credential })
    }

    /// Returns a response that sets the session cookie.
    pub(super) fn opened(&self, visit: &Visit, index: u64, name: String) -> Response {
        let logged_in =
            LoggedIn { index, name, expires_at_ms: Some(self.credential.expires_at_ms) };
        let mut response = created(index, &logged_in);
        let cookie = visit.set_cookie(&self.text, self.time_ms);
        response.headers_mut().insert(header::SET_COOKIE, cookie);
        response
    }
}

async fn open(visit: &Visit, given: AccountLogIn) -> Result<Response, Problem> {
    visit.attempt()?;
    let desk = &visit.desk;
    let lane = desk.lane_for(visit.ip);
    if given.passkey.is_none() {
        // Most of a login flood is rejected here, without contacting the leader.
        lane.check_room()?;
    }
    // The account or its password may have just been set through another node.
    desk.confirm().await?;
    let user = user_meant(visit, &given).await?;
    let factors = Factors { password: given.password, code: given.code, passkey: given.passkey };
    let source_id = short_id(&desk.network_hash(visit.ip));
    let (user, proof) = proof::check(visit, lane, user, factors, source_id).await?;
    let session = NewSession::make(visit, user.id).await?;
    let command =
        LogIn { user_id: user.id, proof: Some(proof), session: Some(session.credential.clone()) };
    let index = desk.propose(Body::LogIn(command)).await?;
    tracing::info!(account = user.id, entrance = ?desk.entrance, index, "logged in");
    Ok(session.opened(visit, index, user.name))
}

async fn user_meant(visit: &Visit, given: &AccountLogIn) -> Result<Option<User>, Problem> {
    let desk = &visit.desk;
    match (&given.passkey, given.name.as_deref()) {
        (Some(assertion), _) => {
            let id = passkeys::user_of(assertion)?;
            desk.look(move |view, _| view.user(id)).await
        }
        (None, Some(name)) => desk.user_named(name).await,
        (None, None) => Err(bad_field("name", "required unless a passkey is used")),
    }
}
