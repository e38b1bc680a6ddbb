//! Maps chain errors to the payout service's wallet and daemon errors.

use raftpool_coin_traits::payout::{DaemonError, WalletError, WalletErrorKind};
use raftpool_monero_chain::{ChainError, Failure, TransportError, wallet::code};

pub(crate) fn wallet_error(error: ChainError) -> WalletError {
    let kind = match &error.failure {
        Failure::Transport(TransportError::NotSent(_)) => WalletErrorKind::Unreachable,
        Failure::Transport(TransportError::Denied) => WalletErrorKind::Denied(401),
        Failure::Transport(TransportError::OutcomeUnknown(_)) => WalletErrorKind::TooSlow,
        _ => match error.code() {
            Some(code::WRONG_ADDRESS) => WalletErrorKind::Payee,
            Some(code::TX_TOO_LARGE) => WalletErrorKind::TooSlow,
            Some(code::NOT_OPEN | code::NO_DAEMON_CONNECTION) => WalletErrorKind::Unreachable,
            _ => WalletErrorKind::Other,
        },
    };
    let message = match signing_blocker(&error) {
        Some((cause, remedy)) => format!("{} {cause}: {remedy}", error.endpoint),
        None => error.to_string(),
    };
    WalletError { kind, message }
}

/// Returns the cause and the remedy if the error means that the wallet can never sign a payout.
pub fn signing_blocker(error: &ChainError) -> Option<(&'static str, &'static str)> {
    match error.code()? {
        code::DENIED => Some((
            "runs with --restricted-rpc and cannot sign payouts",
            "restart monero-wallet-rpc without that option",
        )),
        code::WATCH_ONLY => Some((
            "is view-only and cannot sign payouts",
            "restore the pool's wallet from its seed",
        )),
        code::IS_BACKGROUND_WALLET | code::IS_BACKGROUND_SYNCING => Some((
            "is in background sync and cannot sign payouts",
            "restart monero-wallet-rpc with the pool's main wallet file",
        )),
        _ => None,
    }
}

/// Creates an error that is neither a payee's fault nor a reason to shrink the payout.
pub(crate) fn unavailable(problem: impl ToString) -> WalletError {
    WalletError { kind: WalletErrorKind::Unreachable, message: problem.to_string() }
}

/// A pruned Monero daemon still has all the data that payouts query, so no error counts as a
/// rejection.
pub(crate) fn daemon_error(problem: impl ToString) -> DaemonError {
    DaemonError { message: problem.to_string(), is_rejection: false }
}
