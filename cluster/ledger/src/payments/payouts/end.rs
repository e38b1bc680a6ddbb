//! What the end of a stored payout means to the rest of the ledger.
//!
//! No match has a wildcard, so that a new state does not compile until each of them covers it.

use raftpool_proto::ledger as row;
use row::payout::End;

/// Returns the transaction that has paid the payees, if any.
pub(crate) fn confirmation(payout: &row::Payout) -> Option<&row::Confirmed> {
    match &payout.end {
        Some(End::Confirmed(confirmed)) => Some(confirmed),
        None | Some(End::Released(_) | End::Abandoned(_)) => None,
    }
}

/// Returns whether the payout ended without a transaction, and so uses up neither the daily limit
/// nor the payout interval.
pub(crate) fn is_cancelled(payout: &row::Payout) -> bool {
    match &payout.end {
        Some(End::Released(_)) => true,
        None | Some(End::Confirmed(_) | End::Abandoned(_)) => false,
    }
}

/// Returns whether the payout was refunded while its transactions could still execute.
pub(crate) fn may_execute_late(payout: &row::Payout) -> bool {
    match &payout.end {
        Some(End::Abandoned(abandoned)) => abandoned.keeps_nonce,
        None | Some(End::Confirmed(_) | End::Released(_)) => false,
    }
}

/// Returns whether the payout has ended with its nonce used, so that no later one may have it.
pub(crate) fn has_used_nonce(payout: &row::Payout) -> bool {
    match &payout.end {
        Some(End::Confirmed(_)) => true,
        Some(End::Abandoned(abandoned)) => !abandoned.keeps_nonce,
        None | Some(End::Released(_)) => false,
    }
}
