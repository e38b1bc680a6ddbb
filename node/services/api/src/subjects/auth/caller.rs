//! Authenticates a request by its session cookie, or by an API token or link sent as a bearer
//! token.
//!
//! The result determines read access. The ledger authorizes changes again.

use std::ops::Deref;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::CredentialKind;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::users::{by_user, credential_hash, is_stepped_up};
use raftpool_ledger::view::{Credential, LedgerView, User};
use raftpool_ledger::{Rejection, StateError, UserRejection};
use serde::Serialize;
use utoipa::ToSchema;

use super::{AccountRequest, ListenerKind};
use crate::foundation::operation::Extractor;
use crate::foundation::proposing::rejection_problem;
use crate::foundation::{At, Problem, problem};

/// How many times per idle timeout a session that only reads records its activity in the ledger.
const TOUCHES_PER_IDLE_TIME: u64 = 6;
/// The username for which a request is meant. A browser's windows share one cookie, so a login in one
/// changes the account of all.
const ACCOUNT_HEADER: &str = "x-raftpool-account";

/// The type of credential that authenticates a request for an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Access {
    /// A session cookie.
    Session,
    /// An API token.
    Token,
    /// An API token with read-only access.
    ReadOnlyToken,
    /// A read-only link.
    Link,
}

/// An [`AccountRequest`] with a valid session, token or link, checked by a linearizable read.
#[derive(Clone)]
pub(crate) struct Caller {
    pub(crate) user: u64,
    pub(crate) name: String,
    /// Hash by which the ledger identifies the session, token or link.
    pub(crate) hash: [u8; 32],
    pub(crate) access: Access,
    /// The account at the time of the request.
    pub(crate) record: User,
    pub(crate) credential: Credential,
    /// The coin that the request's path selects.
    pub(crate) coin: CoinId,
    pub(crate) now_ms: u64,
    request: AccountRequest,
}

impl Deref for Caller {
    type Target = AccountRequest;

    fn deref(&self) -> &AccountRequest {
        &self.request
    }
}

impl Extractor for Caller {}

impl<S: Sync> FromRequestParts<S> for Caller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let caller = Self::authenticate(parts, state).await?;
        if caller.credential.limit.is_some() {
            let detail = "this link shows only the statistics of one group or address";
            return Err(Problem::new(problem::FORBIDDEN, detail));
        }
        Ok(caller)
    }
}

impl Caller {
    pub(super) async fn authenticate<S: Sync>(
        parts: &mut Parts,
        state: &S,
    ) -> Result<Self, Problem> {
        let request = AccountRequest::from_request_parts(parts, state).await?;
        let Some(caller) = Self::find(&request).await? else {
            let detail = "the session, token or link is missing or has expired; log in to continue";
            return Err(Problem::new(problem::LOGIN_REQUIRED, detail));
        };
        caller.require_named_account()?;
        if parts.method.is_safe() {
            caller.touch().await;
        } else if let Access::ReadOnlyToken | Access::Link = caller.access {
            let detail = "this token or link is read-only";
            return Err(Problem::new(problem::FORBIDDEN, detail));
        }
        Ok(caller)
    }

    /// A link is exempt, because it must not confirm guesses at the username.
    fn require_named_account(&self) -> Result<(), Problem> {
        let is_other = self.header(ACCOUNT_HEADER).is_some_and(|name| name != self.name);
        if is_other && self.access != Access::Link {
            let detail = "the request names another account than the one that is logged in, so \
                          nothing was read or changed";
            return Err(Problem::new(problem::OTHER_ACCOUNT, detail));
        }
        Ok(())
    }

    /// Removes the addresses that a link for one address must not show.
    pub(super) fn narrow(&self, mut user: User) -> User {
        if let Some(limit) = self.credential.limit.as_ref().filter(|it| it.group_id == 0) {
            user.addresses.retain(|address| address.miner == limit.miner);
        }
        user
    }

    /// Returns the logged-in user, for endpoints that also work without accounts. Ignores the
    /// cookie of a cross-site request.
    pub(crate) async fn logged_in(parts: &Parts) -> Result<Option<Self>, Problem> {
        let Ok(request) = AccountRequest::of(parts) else {
            return Ok(None);
        };
        let caller = Self::find(&request).await?.filter(|caller| caller.access == Access::Session);
        caller.as_ref().map(Self::require_named_account).transpose()?;
        Ok(caller)
    }

    /// Authenticates the request. A bearer token takes precedence over a cookie, because a
    /// logged-in user may open another user's link.
    pub(crate) async fn find(request: &AccountRequest) -> Result<Option<Self>, Problem> {
        let service = &request.service;
        let bearer = bearer(request).filter(|_| service.listener == ListenerKind::Public);
        let Some(hash) = bearer.or_else(|| request.cookie()).map(credential_hash) else {
            return Ok(None);
        };
        // The credential may have just been created or revoked through another node.
        service.linearize().await?;
        let found = service.lookup(move |view, now_ms| {
            Ok((view.authenticate(&hash, now_ms)?, view.coin_id(), now_ms))
        });
        let (Some((record, credential)), coin, now_ms) = found.await? else {
            return Ok(None);
        };
        let access = match (credential.kind(), bearer) {
            (kind, None) if kind == service.listener.session_kind() => Access::Session,
            (CredentialKind::ApiToken, Some(_)) if credential.is_read_only => Access::ReadOnlyToken,
            (CredentialKind::ApiToken, Some(_)) => Access::Token,
            (CredentialKind::ReadLink, Some(_)) => Access::Link,
            _ => return Ok(None),
        };
        let caller = Self {
            user: record.id,
            name: record.name.clone(),
            request: request.clone(),
            hash,
            access,
            record: User::default(),
            credential,
            coin,
            now_ms,
        };
        Ok(Some(Self { record: caller.narrow(record), ..caller }))
    }

    /// Rejects read-only links, which are shared with other people.
    pub(crate) fn deny_link(&self) -> Result<(), Problem> {
        let detail = "a read-only link gives access only to addresses, groups and workers";
        match self.access {
            Access::Link => Err(Problem::new(problem::FORBIDDEN, detail)),
            _ => Ok(()),
        }
    }

    /// Rejects tokens and links.
    pub(crate) fn require_session(&self) -> Result<(), Problem> {
        match self.access {
            Access::Session => Ok(()),
            _ => Err(rejection_problem(&Rejection::User(UserRejection::SessionNeeded))),
        }
    }

    /// Requires a session whose user has authenticated recently.
    pub(crate) fn require_step_up(&self) -> Result<(), Problem> {
        self.require_session()?;
        if is_stepped_up(&self.credential, self.now_ms) {
            Ok(())
        } else {
            Err(rejection_problem(&Rejection::User(UserRejection::StepUpNeeded)))
        }
    }

    /// Proposes a change to the account and returns its log index.
    pub(crate) async fn change(&self, change: Change) -> Result<u64, Problem> {
        self.service.propose(by_user(&self.hash, change)).await
    }

    /// Reads the ledger in the accounts' read lane.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        min_index: Option<u64>,
        query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Send + 'static,
    ) -> Result<At<T>, Problem> {
        self.service.reader.read(min_index, query).await
    }

    /// Like [`Self::read`], but also passes the caller with the account record as of that read.
    pub(crate) async fn read_own<T: Send + 'static>(
        &self,
        min_index: Option<u64>,
        query: impl FnOnce(&LedgerView<'_>, &Self) -> Result<T, StateError> + Send + 'static,
    ) -> Result<At<T>, Problem> {
        let caller = self.clone();
        let read = self.read(min_index, move |view| {
            let record = view.user(caller.user)?.map(|user| caller.narrow(user));
            let found = record.map(|record| query(view, &Self { record, ..caller }));
            found.transpose()
        });
        read.await?.or_not_found(|| "the account has been deleted".into())
    }

    async fn touch(&self) {
        let unused_ms = self.now_ms.saturating_sub(self.credential.used_at_ms);
        let idle_ms = self.credential.idle_ms;
        if idle_ms > 0 && unused_ms > idle_ms / TOUCHES_PER_IDLE_TIME {
            // The response does not depend on this, and the next read retries.
            let _ = self.change(Change::Touch(true)).await;
        }
    }
}

/// Returns the bearer token. Ignores other schemes, because a reverse proxy may require its own
/// password.
fn bearer(request: &AccountRequest) -> Option<&str> {
    let (scheme, token) = request.header("authorization")?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}
