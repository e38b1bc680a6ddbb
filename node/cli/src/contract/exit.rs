//! The exit codes of all commands.

use std::process::ExitCode;

use raftpool_client::UsageError;
use raftpool_client::admin_client::AdminClientError;
use raftpool_server::config::ConfigError;
use raftpool_server::host::unix_user::NotOwner;
use raftpool_server::node::BootstrapError;

use crate::amount::AmountError;

/// An exit code. A verdict uses only the first three, so that a script can tell it from a command
/// that has reached none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Exit {
    Success = 0,
    /// The command failed, or its check found something that needs attention.
    Failure = 1,
    /// The check found that the pool or the node cannot work, or that a repair is blocked.
    Critical = 2,
    /// The node is not running or does not respond.
    Unreachable = 3,
    /// A change may or may not have been applied.
    UnknownOutcome = 4,
    /// The command line or the configuration is invalid (`EX_USAGE` in sysexits).
    Usage = 64,
}

impl Exit {
    /// Returns the code of a command that failed with `error`.
    pub(crate) fn of(error: &anyhow::Error) -> Self {
        match error.downcast_ref::<AdminClientError>() {
            Some(error) if error.is_outcome_unknown() => Self::UnknownOutcome,
            Some(error) if error.is_unreachable() => Self::Unreachable,
            _ if is_usage(error) => Self::Usage,
            _ => Self::Failure,
        }
    }

    /// Returns the `kind` of the JSON error with this code.
    pub(super) fn error_kind(self) -> &'static str {
        match self {
            Self::Success | Self::Failure | Self::Critical => "failed",
            Self::Unreachable => "unreachable",
            Self::UnknownOutcome => "unknown_outcome",
            Self::Usage => "usage",
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}

fn is_usage(error: &anyhow::Error) -> bool {
    // systemd does not restart after 64, but a volume or the right daemon may yet appear.
    let can_heal = error.is::<NotOwner>()
        || matches!(
            error.downcast_ref(),
            Some(
                BootstrapError::LostLedger(_)
                    | BootstrapError::NewPool(_)
                    | BootstrapError::WrongNetwork { .. }
            )
        );
    if can_heal {
        return !raftpool_server::host::service::is_this_process();
    }
    error.is::<UsageError>()
        || error.is::<AmountError>()
        || error.is::<ConfigError>()
        || error.is::<BootstrapError>()
}
