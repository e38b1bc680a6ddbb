//! Errors as `application/problem+json` (RFC 9457): what was wrong, and what would be right.

use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::Schema;
use utoipa::{PartialSchema, ToSchema};

use crate::dto::word::one_of;
use crate::json::Plain;

/// Carries the log index an answer was read at.
pub(crate) const INDEX_HEADER: HeaderName = HeaderName::from_static("x-raftpool-index");

/// One kind of problem; the table below is all there are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Kind {
    status: StatusCode,
    code: &'static str,
    title: &'static str,
}

/// Declares kinds of problems, and a list of them that has their order; `_` for none.
macro_rules! kinds {
    ($all:tt: $($(#[doc = $doc:literal])+ $name:ident = $status:ident $code:literal: $title:literal;)+) => {
        $($(#[doc = $doc])+ pub(crate) const $name: Kind = Kind {
            status: StatusCode::$status,
            code: $code,
            title: $title,
        };)+
        const $all: &[Kind] = &[$($name),+];
    };
}

// What the public API refuses with.
kinds! {
    PUBLIC:
    /// A query parameter is unknown, repeated, or has a value that cannot be used.
    BAD_PARAMETER = BAD_REQUEST "bad_parameter": "A parameter cannot be used";
    /// A part of the path cannot be what it stands for.
    BAD_PATH = BAD_REQUEST "bad_path": "A part of the path cannot be used";
    /// The thing asked for is not in the ledger.
    NOT_FOUND = NOT_FOUND "not_found": "Not in the ledger";
    /// No resource has this path.
    UNKNOWN_PATH = NOT_FOUND "unknown_path": "No such path";
    /// The resource exists, but not with this method.
    METHOD_NOT_ALLOWED = METHOD_NOT_ALLOWED "method_not_allowed": "The path is served with another method";
    /// The request came with a body.
    BODY_NOT_ALLOWED = PAYLOAD_TOO_LARGE "body_not_allowed": "Requests carry no body";
    /// An address asks too often.
    TOO_MANY_REQUESTS = TOO_MANY_REQUESTS "too_many_requests": "Too many requests";
    /// As many streams of events are open as may be.
    TOO_MANY_STREAMS = TOO_MANY_REQUESTS "too_many_streams": "Too many streams of events";
    /// This node has not applied the wanted index yet.
    INDEX_NOT_REACHED = SERVICE_UNAVAILABLE "index_not_reached": "This node is not that far yet";
    /// Too many reads are under way.
    BUSY = SERVICE_UNAVAILABLE "busy": "Too many requests are under way";
    /// The request did not finish before its deadline.
    TOO_SLOW = SERVICE_UNAVAILABLE "too_slow": "The request took too long";
    /// The ledger of this node cannot be read.
    LEDGER_UNREADABLE = SERVICE_UNAVAILABLE "ledger_unreadable": "This node cannot read its ledger";
    /// The body is not what the resource takes.
    BAD_BODY = BAD_REQUEST "bad_body": "The body cannot be used";
    /// The text that was signed is not one of the pool's, or not good any more.
    CHALLENGE_REFUSED = BAD_REQUEST "challenge_refused": "The signed text is not taken";
    /// The signature is not one of the address over the text.
    SIGNATURE_WRONG = UNAUTHORIZED "signature_wrong": "The signature does not prove it";
    /// Only the owner of the address may ask.
    SESSION_REQUIRED = UNAUTHORIZED "session_required": "Only the owner of the address may do this";
    /// The command was committed and its outcome is a refusal.
    REFUSED = CONFLICT "refused": "The ledger refuses this";
    /// The command is not in the log and never will be.
    NOT_ACCEPTED = SERVICE_UNAVAILABLE "not_accepted": "The cluster did not accept the command";
    /// What is of one owner alone is told only while a majority confirms that the node is up to date.
    NOT_CONFIRMED = SERVICE_UNAVAILABLE "not_confirmed": "This node cannot confirm that it is up to date";
    /// The command may or may not be in the log.
    OUTCOME_UNKNOWN = GATEWAY_TIMEOUT "outcome_unknown": "It is not known whether the command takes effect";
    /// Storage or consensus of this node has stopped for good.
    NODE_STOPPED = INTERNAL_SERVER_ERROR "node_stopped": "This node has stopped";
    /// The node has no key for accounts.
    ACCOUNTS_OFF = NOT_FOUND "accounts_off": "This pool has no accounts";
    /// Nodes of a release without accounts may be members.
    NOT_FINALIZED = CONFLICT "not_finalized": "An upgrade of the pool is not finalized";
    /// The node's key file is not that of the books.
    KEY_MISSING = SERVICE_UNAVAILABLE "key_missing": "This node lacks the key of the accounts";
    /// Passwords and sessions could be read on this way.
    TLS_REQUIRED = FORBIDDEN "tls_required": "Accounts are not served over plain HTTP";
    /// A page of another site has made the request.
    CROSS_SITE = FORBIDDEN "cross_site": "The request comes from another site";
    /// There is no open session, token or link of an account.
    LOGIN_REQUIRED = UNAUTHORIZED "login_required": "Only who is logged in may do this";
    /// A name, password, code or passkey is not taken.
    LOGIN_WRONG = UNAUTHORIZED "login_wrong": "That does not open the account";
    /// The account has a second factor, and none is given.
    SECOND_FACTOR_REQUIRED = UNAUTHORIZED "second_factor_required": "The second factor is needed";
    /// The session's last proof is too old for this.
    STEP_UP_REQUIRED = FORBIDDEN "step_up_required": "Show again who you are";
    /// The account, or this token or link of it, may not.
    FORBIDDEN = FORBIDDEN "forbidden": "This is not allowed";
}

// What only operators meet.
kinds! {
    _:
    /// The resource is read with GET, or changed with POST, and not the other way.
    WRONG_METHOD = METHOD_NOT_ALLOWED "wrong_method": "The path is served with another method";
    /// The ledger is not in the state that the request was made for.
    OVERTAKEN = CONFLICT "overtaken": "The ledger is not as the request assumes";
    /// A signed payout is not known to be impossible.
    MAY_EXECUTE = CONFLICT "may_execute": "The payout may still execute";
    /// The books cannot be reconciled with the chain now.
    NOT_RECONCILED = CONFLICT "not_reconciled": "The books cannot be reconciled now";
    /// What the chain pays for a block is not known, or is not what the operator says.
    BLOCK_NOT_CONFIRMED = CONFLICT "block_not_confirmed": "The block cannot be confirmed";
    /// No backup was made.
    NO_BACKUP = SERVICE_UNAVAILABLE "no_backup": "No backup was made";
    /// What a payout run would do cannot be said now.
    NOT_SIMULATED = SERVICE_UNAVAILABLE "not_simulated": "What a payout run would do is not known";
    /// The cluster does not make a change of its members.
    MEMBERS_REFUSED = CONFLICT "members_refused": "The cluster refuses this";
}

/// A refusal of one request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Problem {
    kind: Kind,
    detail: String,
    parameter: Option<String>,
    index: Option<u64>,
    retry_after_s: Option<u64>,
}

impl Problem {
    /// A problem of a kind, with what was wrong and what would be right.
    pub(crate) fn new(kind: Kind, detail: impl Into<String>) -> Self {
        Self {
            kind,
            detail: detail.into(),
            parameter: None,
            index: None,
            retry_after_s: None,
        }
    }

    /// A query parameter that cannot be used.
    pub(crate) fn parameter(name: &str, detail: impl Into<String>) -> Self {
        Self {
            parameter: Some(name.into()),
            ..Self::new(BAD_PARAMETER, detail)
        }
    }

    /// What was wrong, and what would be right.
    pub(crate) fn detail(&self) -> &str {
        &self.detail
    }

    /// Whether it is of this kind.
    pub(crate) fn is(&self, kind: Kind) -> bool {
        self.kind == kind
    }

    /// Says after how many seconds to ask again.
    pub(crate) fn retry_after(self, seconds: u64) -> Self {
        Self {
            retry_after_s: Some(seconds),
            ..self
        }
    }

    /// Says which state the answer was read from.
    pub(crate) fn at(self, index: u64) -> Self {
        Self {
            index: Some(index),
            ..self
        }
    }
}

/// Why a request was refused (RFC 9457).
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Problem)]
pub struct ProblemBody {
    /// `urn:raftpool:problem:` and the code.
    pub r#type: String,
    /// The kind of problem, in words.
    pub title: String,
    /// Status of the answer.
    pub status: u16,
    /// The kind of problem, for programs.
    #[schema(value_type = ProblemCode)]
    pub code: String,
    /// What was wrong with this request, and what would be right.
    pub detail: String,
    /// The query parameter that was wrong.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parameter: Option<String>,
    /// Log index of the state that the answer is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
}

/// Kinds of problems of the public API.
pub(crate) enum ProblemCode {}

impl PartialSchema for ProblemCode {
    fn schema() -> RefOr<Schema> {
        one_of("Kind of a problem.", PUBLIC.iter().map(|kind| kind.code))
    }
}

impl ToSchema for ProblemCode {}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let body = ProblemBody {
            r#type: format!("urn:raftpool:problem:{}", self.kind.code),
            title: self.kind.title.into(),
            status: self.kind.status.as_u16(),
            code: self.kind.code.into(),
            detail: self.detail,
            parameter: self.parameter,
            index: self.index,
        };
        let mut response = (self.kind.status, Plain(body)).into_response();
        let headers = response.headers_mut();
        headers.insert(
            header::CONTENT_TYPE,
            HeaderValue::from_static("application/problem+json"),
        );
        if let Some(index) = self.index {
            headers.insert(INDEX_HEADER, HeaderValue::from(index));
        }
        let is_busy = self.kind.status == StatusCode::SERVICE_UNAVAILABLE;
        let retry_after_s = self.retry_after_s.or(is_busy.then_some(1));
        if let Some(seconds) = retry_after_s {
            headers.insert(header::RETRY_AFTER, HeaderValue::from(seconds));
        }
        if self.kind.status == StatusCode::UNAUTHORIZED {
            let bearer = HeaderValue::from_static("Bearer");
            headers.insert(header::WWW_AUTHENTICATE, bearer);
        }
        response
    }
}
