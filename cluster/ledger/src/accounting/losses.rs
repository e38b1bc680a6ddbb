//! The reported differences between the ledger and the chain or the wallet, and the transfers that
//! record a loss or refund the pool (guarantee P4).

use raftpool_proto::command::{Account, Difference, DifferenceKind};

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::journal::remaining_supply_atomic;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};

/// Returns whether the chain has dropped something that the ledger records as final.
pub fn is_lost(difference: &Difference) -> bool {
    matches!(difference.kind(), DifferenceKind::LostBlock | DifferenceKind::LostPayout)
}

/// Returns the amount that the ledger's accounts show and the wallet lacks.
pub(crate) fn missing_atomic(differences: &[Difference]) -> u64 {
    let signed = |difference: &Difference| match difference.kind() {
        // Its funds are back in the wallet, but belong to its payees.
        DifferenceKind::LostPayout => 0,
        DifferenceKind::Surplus => -i128::from(difference.amount_atomic),
        _ => i128::from(difference.amount_atomic),
    };
    let missing: i128 = differences.iter().map(signed).sum();
    u64::try_from(missing.max(0)).unwrap_or(u64::MAX)
}

/// Removes repaired differences from the list, without waiting for the leader's next report.
pub(crate) fn remove(
    draft: &mut Draft<'_>,
    is_repaired: impl Fn(&Difference) -> bool,
) -> Result<(), CommandError> {
    if let Some(mut list) = draft.get(&key::differences())? {
        list.differences.retain(|difference| !is_repaired(difference));
        draft.put(key::differences(), &list);
    }
    Ok(())
}

/// Records funds that left the wallet without paying a miner.
pub(crate) fn record_loss(draft: &mut Draft<'_>, amount_atomic: u64) -> Result<(), CommandError> {
    check_supply(draft, amount_atomic)?;
    draft.transfer(Account::Reconciled, Account::Losses, amount_atomic)
}

/// Credits the pool: uncovered losses first, then the reserve.
pub(crate) fn refund_pool(
    draft: &mut Draft<'_>,
    from: Account,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    let uncovered_atomic = draft.account(Account::Reconciled)?.min(amount_atomic);
    draft.transfer(from, Account::Reconciled, uncovered_atomic)?;
    draft.transfer(from, Account::Reserve, amount_atomic - uncovered_atomic)
}

impl LedgerView<'_> {
    /// Returns the differences that the leader reported last.
    pub fn differences(&self) -> ViewResult<Vec<Difference>> {
        Ok(self.load(key::differences())?.unwrap_or_default().differences)
    }
}

pub(crate) fn check_supply(draft: &mut Draft<'_>, amount_atomic: u64) -> Result<(), CommandError> {
    if amount_atomic > remaining_supply_atomic(draft)? {
        return Err(invalid("amount_atomic", "exceeds the maximum supply").into());
    }
    Ok(())
}
