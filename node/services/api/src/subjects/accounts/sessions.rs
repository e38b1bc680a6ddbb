//! Login, logout, step-up and session revocation.

use axum::http::header;
use axum::response::Response;
use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{CredentialKind, LogIn, NewCredential};
use raftpool_ledger::view::User;
use raftpool_secrets::Purpose;

use super::keys::{self, OfCredential};
use super::types::{AccountLogIn, Factors, LoggedIn};
use super::{client, passkeys, proof};
use crate::auth::{AccountRequest, Caller, ListenerKind};
use crate::foundation::issuer::short_id;
use crate::foundation::{
    JsonBody, PathParams, Problem, QueryParams, created, no_content, parse_body, problem,
};

/// A session that is about to be created. Its secret is stored nowhere else.
pub(super) struct NewSession {
    text: String,
    lifetime_ms: u64,
    pub(super) credential: NewCredential,
}

pub(crate) async fn log_in(
    _: QueryParams,
    request: AccountRequest,
    body: JsonBody<AccountLogIn>,
) -> Result<Response, Problem> {
    let response = open(&request, parse_body(body)?).await;
    let result = match &response {
        Ok(_) => "accepted",
        Err(problem) if problem.is(problem::LOGIN_WRONG) => {
            // Do not log the name, because users sometimes enter their password in that field.
            tracing::info!(ip = %request.ip, entrance = ?request.service.listener, "login failed");
            "wrong"
        }
        Err(problem) if problem.is(problem::TOO_MANY_REQUESTS) => "limited",
        Err(_) => return response,
    };
    let logins = &request.service.accounts.logins;
    logins.with_label_values(&[result]).inc();
    response
}

pub(crate) async fn log_out(_: QueryParams, caller: Caller) -> Result<Response, Problem> {
    let ending = Change::EndCredential(caller.credential.id);
    Ok(logged_out(&caller, caller.change(ending).await?))
}

pub(crate) async fn step_up(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<Factors>,
) -> Result<Response, Problem> {
    caller.require_session()?;
    caller.count_attempt()?;
    let user = Some(caller.record.clone());
    let lane = caller.service.lane_for(caller.ip);
    let (_, proof) =
        proof::check(&caller, lane, user, parse_body(body)?, caller.credential.id).await?;
    Ok(no_content(caller.change(Change::StepUp(proof)).await?))
}

pub(crate) async fn end_other_sessions(
    _: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    Ok(no_content(caller.change(Change::EndOtherSessions(true)).await?))
}

pub(crate) async fn end_session(
    PathParams(id): PathParams<OfCredential>,
    _: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    let kinds = [CredentialKind::Session, CredentialKind::PanelSession];
    keys::revoke(&caller, id, &kinds, "session").await
}

/// Returns a response that clears the session cookie.
pub(super) fn logged_out(request: &AccountRequest, index: u64) -> Response {
    let mut response = no_content(index);
    let cookie = request.set_cookie("", 0);
    response.headers_mut().insert(header::SET_COOKIE, cookie);
    response
}

impl NewSession {
    pub(super) async fn new(request: &AccountRequest, user: u64) -> Result<Self, Problem> {
        let service = &request.service;
        let (lifetime_ms, idle_ms) = match service.listener {
            ListenerKind::Public => (28 * DAY_MS, 7 * DAY_MS),
            ListenerKind::Panel => (8 * HOUR_MS, HOUR_MS / 2),
        };
        let (text, credential) = keys::generate(service, service.listener.session_kind());
        let credential = NewCredential {
            label: client::label(request.header("user-agent").unwrap_or_default()),
            expires_at_ms: service.now_ms().await? + lifetime_ms,
            idle_ms,
            sealed_origin: service.seal(Purpose::CLIENT, user, request.ip.to_string().as_bytes()),
            ..credential
        };
        Ok(Self { text, lifetime_ms, credential })
    }

    /// Returns a response that sets the session cookie.
    pub(super) fn login_response(
        &self,
        request: &AccountRequest,
        index: u64,
        name: String,
    ) -> Response {
        let logged_in =
            LoggedIn { index, name, expires_at_ms: Some(self.credential.expires_at_ms) };
        let mut response = created(index, &logged_in);
        let cookie = request.set_cookie(&self.text, self.lifetime_ms);
        response.headers_mut().insert(header::SET_COOKIE, cookie);
        response
    }
}

async fn open(request: &AccountRequest, input: AccountLogIn) -> Result<Response, Problem> {
    request.count_attempt()?;
    let service = &request.service;
    let lane = service.lane_for(request.ip);
    if input.passkey.is_none() {
        // Most of a login flood is rejected here, without contacting the leader.
        lane.check_capacity()?;
    }
    // The account or its password may have just been set through another node.
    service.linearize().await?;
    let user = find_login_user(request, &input).await?;
    let factors = Factors { password: input.password, code: input.code, passkey: input.passkey };
    // The clients behind a private address share one source, or nothing would bound their guesses.
    let source_id = short_id(&service.network_hash(request.ip));
    let (user, proof) = proof::check(request, lane, user, factors, source_id).await?;
    let session = NewSession::new(request, user.id).await?;
    let command =
        LogIn { user_id: user.id, proof: Some(proof), session: Some(session.credential.clone()) };
    let index = service.propose(Body::LogIn(command)).await?;
    tracing::info!(account = user.id, entrance = ?service.listener, index, "logged in");
    Ok(session.login_response(request, index, user.name))
}

async fn find_login_user(
    request: &AccountRequest,
    input: &AccountLogIn,
) -> Result<Option<User>, Problem> {
    let service = &request.service;
    match (&input.passkey, input.name.as_deref()) {
        (Some(assertion), _) => {
            let id = passkeys::user_of(assertion)?;
            service.lookup(move |view, _| view.user(id)).await
        }
        (None, Some(name)) => service.find_user(name).await,
        (None, None) => Err(Problem::field("name", "required unless a passkey is used")),
    }
}
