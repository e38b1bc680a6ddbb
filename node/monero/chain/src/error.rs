//! Failures of calls to daemons and wallets.

use crate::{TemplateError, TransportError};

/// The most characters of a foreign text that go into an error.
const EXCERPT_CHARS: usize = 200;

/// A call that failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("cannot call {method} on {endpoint}: {failure}")]
pub struct ChainError {
    /// The daemon or wallet, such as `daemon 127.0.0.1:18081`.
    pub endpoint: String,
    /// The RPC method or path.
    pub method: &'static str,
    /// The cause.
    pub failure: Failure,
}

/// The cause of a [`ChainError`]. Texts are for people; decide by variants and codes.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// There was no response.
    #[error(transparent)]
    Transport(TransportError),
    /// The daemon is not synchronized, and did nothing.
    #[error("the daemon is not synchronized")]
    Busy,
    /// A `status` other than `OK` and `BUSY`.
    #[error("the status is {0:?}")]
    Status(String),
    /// A JSON-RPC error. Daemons and wallets use the same codes for different things.
    #[error("error {code}: {message:?}")]
    Rpc {
        /// The code; see [`crate::wallet::code`] for a wallet's.
        code: i64,
        /// The message.
        message: String,
    },
    /// The response cannot be decoded, or does not fit the request.
    #[error("invalid response: {0}")]
    InvalidResponse(String),
    /// The request was not sent, because it cannot succeed.
    #[error("invalid request: {0}")]
    InvalidRequest(&'static str),
    /// The daemon's template cannot be mined.
    #[error(transparent)]
    Template(TemplateError),
    /// No healthy daemon responded.
    #[error("no healthy daemon: {0}")]
    Unhealthy(String),
}

impl ChainError {
    /// Whether the call may have had its effect. Only `false` is certain.
    pub fn may_have_executed(&self) -> bool {
        match &self.failure {
            Failure::Transport(error) => error.may_have_executed(),
            Failure::Busy | Failure::InvalidRequest(_) | Failure::Unhealthy(_) => false,
            Failure::Status(_)
            | Failure::Rpc { .. }
            | Failure::InvalidResponse(_)
            | Failure::Template(_) => true,
        }
    }

    /// The code of a JSON-RPC error.
    pub fn code(&self) -> Option<i64> {
        match self.failure {
            Failure::Rpc { code, .. } => Some(code),
            _ => None,
        }
    }

    /// The template's block version, if that is why it cannot be mined.
    pub fn unsupported_fork(&self) -> Option<u8> {
        match self.failure {
            Failure::Template(TemplateError::UnsupportedFork { major_version }) => {
                Some(major_version)
            }
            _ => None,
        }
    }
}

/// The start of a foreign text, on one line.
pub(crate) fn excerpt(text: &str) -> String {
    let start = text.chars().take(EXCERPT_CHARS);
    start.map(|c| if c.is_control() { ' ' } else { c }).collect()
}
