//! Errors from daemon and wallet calls.

use crate::{TemplateError, TransportError};

/// Maximum number of characters of external text included in an error.
const EXCERPT_CHARS: usize = 200;

/// A failed daemon or wallet call.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("cannot call {method} on {endpoint}: {failure}")]
pub struct ChainError {
    /// The daemon or wallet, such as `daemon 127.0.0.1:18081`.
    pub endpoint: String,
    /// The RPC method or path.
    pub method: &'static str,
    pub failure: Failure,
}

/// The cause of a [`ChainError`]. Messages are for display only; branch on variants and codes.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// There was no response.
    #[error(transparent)]
    Transport(TransportError),
    /// The daemon is not synchronized and did not execute the call.
    #[error("the daemon is not synchronized")]
    Busy,
    /// The daemon passed the call on to its bootstrap node, whose response cannot be trusted.
    #[error("the daemon is not synchronized, and passes on the responses of a bootstrap node")]
    Bootstrapping,
    /// A `status` other than `OK` and `BUSY`.
    #[error("the status is {0:?}")]
    Status(String),
    /// A JSON-RPC error. The same code has different meanings for daemons and wallets.
    #[error("error {code}: {message:?}")]
    Rpc {
        /// See [`crate::wallet::code`] for the wallet's codes.
        code: i64,
        message: String,
    },
    /// The response cannot be decoded or does not match the request.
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
    /// Returns whether the call may have taken effect. Only `false` is conclusive.
    pub fn may_have_executed(&self) -> bool {
        match &self.failure {
            Failure::Transport(error) => error.may_have_executed(),
            Failure::Busy | Failure::InvalidRequest(_) | Failure::Unhealthy(_) => false,
            Failure::Bootstrapping
            | Failure::Status(_)
            | Failure::Rpc { .. }
            | Failure::InvalidResponse(_)
            | Failure::Template(_) => true,
        }
    }

    /// Returns the code of a JSON-RPC error.
    pub fn code(&self) -> Option<i64> {
        match self.failure {
            Failure::Rpc { code, .. } => Some(code),
            _ => None,
        }
    }

    /// Returns the template's block version if the error is caused by an unsupported fork.
    pub fn unsupported_fork(&self) -> Option<u8> {
        match self.failure {
            Failure::Template(TemplateError::UnsupportedFork { major_version }) => {
                Some(major_version)
            }
            _ => None,
        }
    }
}

/// Truncates external text and replaces its control characters with spaces.
pub(crate) fn excerpt(text: &str) -> String {
    let start = text.chars().take(EXCERPT_CHARS);
    start.map(|c| if c.is_control() { ' ' } else { c }).collect()
}
