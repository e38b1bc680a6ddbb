//! Classifies wallet and daemon errors for the payout service.
//!
//! An error kind never excludes a payee by itself. It determines how soon, and with which amounts,
//! the service probes the payees.

use raftpool_coin_traits::payout::{DaemonError, WalletError, WalletErrorKind};
use raftpool_xelis_chain::ChainError;

use crate::wallet::convert_allowance;

/// RPC error kinds that are caused by a transaction's recipients.
const PAYEE_ERROR_KINDS: [&str; 4] = [
    "SENDER_IS_RECEIVER",
    "INVALID_NETWORK",
    "INVALID_ADDRESS_PARAMS",
    "EXTRA_DATA_AND_INTEGRATED_ADDRESS",
];

/// HTTP statuses for a wrong user name or password.
const AUTH_FAILURE_STATUSES: [u16; 2] = [401, 403];

pub(crate) fn wallet_error(error: ChainError) -> WalletError {
    let message = error.with_causes();
    let kind = match error {
        ChainError::Rpc { kind, .. } if PAYEE_ERROR_KINDS.contains(&kind.as_str()) => {
            WalletErrorKind::Payee
        }
        // The proof that the remaining balance is not negative.
        ChainError::Rpc { kind, .. } if kind == "PROOF" => WalletErrorKind::ShortOfFunds,
        ChainError::DailyLimit { allowance, .. } => {
            WalletErrorKind::DailyLimit(convert_allowance(allowance))
        }
        ChainError::UnknownHistory { rescan_from: Some(from), .. } => {
            WalletErrorKind::HistoryGap(from)
        }
        ChainError::TimedOut { .. } | ChainError::ConnectionLost { .. } => WalletErrorKind::TooSlow,
        ChainError::Unreachable { .. }
        | ChainError::UnknownHistory { .. }
        | ChainError::WrongNetwork { .. }
        | ChainError::NoHealthyDaemon { .. } => WalletErrorKind::Unreachable,
        ChainError::HttpStatus { status, .. } if AUTH_FAILURE_STATUSES.contains(&status) => {
            WalletErrorKind::Denied(status)
        }
        _ => WalletErrorKind::Other,
    };
    WalletError { kind, message }
}

pub(crate) fn daemon_error(error: ChainError) -> DaemonError {
    DaemonError {
        message: error.with_causes(),
        is_rejection: matches!(error, ChainError::Rpc { .. } | ChainError::OtherNode { .. }),
    }
}
