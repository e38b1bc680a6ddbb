//! Protocol-independent error responses to miners.

use raftpool_ledger::command::RejectReason;

use crate::server::disconnect::DisconnectReason;

/// An error response to a miner's request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestRejection {
    /// The conventional Stratum error code.
    pub code: i32,
    /// The message for the miner.
    pub message: String,
    /// If set, the connection is closed after this response.
    pub closes: Option<DisconnectReason>,
    /// Why a request other than a share was rejected.
    pub kind: RejectionKind,
    /// Why a share was rejected, for protocols with error codes or texts of their own.
    pub reason: Option<RejectReason>,
}

impl RequestRejection {
    /// Code 20: anything that has no code of its own.
    pub fn other(message: impl Into<String>) -> Self {
        Self {
            code: 20,
            message: message.into(),
            closes: None,
            kind: RejectionKind::Other,
            reason: None,
        }
    }

    /// Code 24: the miner has to change its login.
    pub fn unauthorized(message: impl Into<String>) -> Self {
        Self { code: 24, ..Self::other(message) }
    }

    pub fn with_kind(self, kind: RejectionKind) -> Self {
        Self { kind, ..self }
    }

    /// Closes the connection after this response.
    pub fn and_close(self, reason: DisconnectReason) -> Self {
        Self { closes: Some(reason), ..self }
    }

    /// Returns whether the miner has to change its login.
    pub fn is_unauthorized(&self) -> bool {
        self.code == 24
    }

    /// Creates the response to a rejected share without counting it; see
    /// [`Context::reject`](crate::Context::reject).
    pub fn for_share(reason: RejectReason, message: impl Into<String>) -> Self {
        let code = match reason {
            RejectReason::JobNotFound | RejectReason::Stale => 21,
            RejectReason::Duplicate => 22,
            RejectReason::LowDifficulty => 23,
            RejectReason::Unauthorized => 24,
            RejectReason::RejectUnspecified
            | RejectReason::Malformed
            | RejectReason::Overloaded
            | RejectReason::NoQuorum => 20,
        };
        Self { code, reason: Some(reason), ..Self::other(message) }
    }
}

/// The category of a rejection, used as a metric label and as the reason in the log. Shares have
/// their own reasons.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum RejectionKind {
    /// None of the kinds below.
    #[default]
    Other,
    /// The address is invalid or belongs to another network.
    Address,
    /// The user name, the worker name or another part of the login is invalid.
    Login,
    /// The reward scheme is unknown or not offered.
    Scheme,
    /// The mining token is missing or invalid.
    Token,
    /// The worker, its address or its network is banned.
    Banned,
    /// The node reserves its last connections for known workers.
    Shed,
    /// The pool is not set up, or cannot read its ledger.
    Unavailable,
    /// The connection is already authorized with different parameters.
    Again,
    /// The miner does not support the coin's algorithm.
    Algorithm,
    /// A line or message is malformed.
    Malformed,
    /// The miner sent something else where a login was expected.
    Handshake,
    /// Too many unauthorized requests.
    TooMany,
}

impl RejectionKind {
    pub(crate) fn label(self) -> &'static str {
        match self {
            Self::Other => "other",
            Self::Address => "address",
            Self::Login => "login",
            Self::Scheme => "scheme",
            Self::Token => "token",
            Self::Banned => "banned",
            Self::Shed => "shed",
            Self::Unavailable => "unavailable",
            Self::Again => "again",
            Self::Algorithm => "algorithm",
            Self::Malformed => "malformed",
            Self::Handshake => "handshake",
            Self::TooMany => "too_many",
        }
    }
}
