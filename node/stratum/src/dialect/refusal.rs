//! What a miner is told that is refused something, whatever it speaks.

use raftpool_ledger::command::RejectReason;

/// Why something was refused, as the miner is told.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The conventional Stratum error code.
    pub code: i32,
    /// The text for the miner.
    pub message: String,
    /// Why the connection is closed once this is said, when it is: one of a small set of words.
    pub closes: Option<&'static str>,
    /// Why a request other than a share was rejected.
    pub kind: RefusalKind,
    /// Why a share was rejected, for protocols with error codes or texts of their own.
    pub reason: Option<RejectReason>,
}

impl Refusal {
    /// Code 20: anything that has no code of its own.
    pub fn other(message: impl Into<String>) -> Self {
        Self {
            code: 20,
            message: message.into(),
            closes: None,
            kind: RefusalKind::Other,
            reason: None,
        }
    }

    /// Code 24: the miner has to change its login.
    pub fn unauthorized(message: impl Into<String>) -> Self {
        Self { code: 24, ..Self::other(message) }
    }

    /// Sets the kind.
    pub fn of_kind(self, kind: RefusalKind) -> Self {
        Self { kind, ..self }
    }

    /// Makes it the last word on its connection.
    pub fn and_close(self, reason: &'static str) -> Self {
        Self { closes: Some(reason), ..self }
    }

    /// Whether it is the miner who would have to change something.
    pub fn is_unauthorized(&self) -> bool {
        self.code == 24
    }

    /// The response to a rejected share. It counts nothing; see [`Context::reject`](crate::Context::reject).
    pub fn of_share(reason: RejectReason, message: impl Into<String>) -> Self {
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

/// What kind of refusal it is: the label of a metric, and what the log says first. Shares have
/// reasons of their own.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum RefusalKind {
    /// None of the kinds below.
    #[default]
    Other,
    /// The address is none, or none of this network.
    Address,
    /// The user name, the worker's or another part of a login is none.
    Login,
    /// The reward scheme is unknown or not offered.
    Scheme,
    /// The mining token is missing or invalid.
    Token,
    /// The worker, its address or its network is banned.
    Banned,
    /// The node reserves its capacity for known workers.
    Shed,
    /// The pool is not set up, or cannot read its books.
    Unavailable,
    /// Authorized already, for something else.
    Again,
    /// The miner does not support the coin's algorithm.
    Algorithm,
    /// A line or message that means nothing.
    Malformed,
    /// Something else came where the miner has to say who it is.
    Handshake,
    /// Too many requests without being authorized.
    TooMany,
}

impl RefusalKind {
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
