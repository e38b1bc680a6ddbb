//! Privacy rules for the compatibility APIs.

use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;

/// Returns whether an address may appear in a list or as the finder of a block.
pub(super) fn is_listed(view: &LedgerView<'_>, address: &str) -> Result<bool, StateError> {
    Ok(!view.is_hidden(address)?)
}

/// Returns whether data is served for a path that contains this address. As in `/api/v1`, hiding an
/// address does not affect clients that already know it.
pub(super) fn is_visible(view: &LedgerView<'_>, address: &str) -> Result<bool, StateError> {
    Ok(view.miner_number(address)?.is_some())
}
