//! Errors from applying a command, and the command's position in the log.

use crate::storage::outcome::Rejection;
use crate::storage::outcome::user::UserRejection;
use crate::storage::state::StateError;
use crate::storage::version::supported::{COMMAND_FORMAT, COMMAND_VERSION};

/// The position of an entry in the Raft log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct EntryContext {
    pub index: u64,
    pub term: u64,
}

/// A fatal error while applying a command. The node must stop instead of continuing with an
/// incorrect ledger.
#[derive(Debug, thiserror::Error)]
pub enum ApplyError {
    #[error("cannot read or decode the ledger state")]
    State(#[from] StateError),
    /// The command was written by a newer version.
    #[error(
        "unsupported command format {format} (this node supports {COMMAND_FORMAT}): upgrade this \
         node"
    )]
    UnknownFormat { format: u32 },
    /// The command's body is missing or has an unknown type.
    #[error("the command body is missing or of an unknown type: upgrade this node")]
    UnknownBody,
    /// The finalized command version is newer than this binary supports.
    #[error(
        "command version {version} was finalized, but this binary supports only version \
         {COMMAND_VERSION}: upgrade this node"
    )]
    UnknownVersion { version: u32 },
    #[error("invariant {id} violated: {detail}")]
    InvariantBroken {
        /// The invariant's ID in [`crate::invariant::INVARIANTS`].
        id: &'static str,
        detail: String,
    },
    /// A sum overflowed, which the limits on commands should make impossible.
    #[error("arithmetic overflow in {what}")]
    Overflow {
        /// Name of the sum.
        what: &'static str,
    },
}

/// The failure of a command: either a rejection by the ledger's rules, or a fatal error.
#[derive(Debug)]
pub(crate) enum CommandError {
    Rejected(Rejection),
    Fatal(ApplyError),
}

impl From<Rejection> for CommandError {
    fn from(rejection: Rejection) -> Self {
        Self::Rejected(rejection)
    }
}

impl From<UserRejection> for CommandError {
    fn from(rejection: UserRejection) -> Self {
        Self::Rejected(rejection.into())
    }
}

impl From<ApplyError> for CommandError {
    fn from(error: ApplyError) -> Self {
        Self::Fatal(error)
    }
}

impl From<StateError> for CommandError {
    fn from(error: StateError) -> Self {
        Self::Fatal(error.into())
    }
}
