//! The part of the pool's fees that is reserved for a payout's network fee.
//!
//! It is drawn from the schemes' fee accounts in a fixed order, and any unused part returns to its
//! source.

use std::collections::BTreeMap;

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;

use crate::accounting::accounts::SOURCES;
use crate::accounting::draft::Draft;
use crate::storage::arithmetic::subtract;
use crate::storage::error::CommandError;

/// The most of its debit that a payee is charged for the network fee.
pub const FEE_SHARE_MAX_PERCENT: u32 = 10;

/// Returns the pool fees of all schemes, including withheld ones, for a fee that was already signed.
pub(crate) fn available_atomic(draft: &mut Draft<'_>) -> Result<u64, CommandError> {
    let mut sum = 0_u64;
    for source in SOURCES {
        sum = sum.saturating_add(draft.account(source)?);
    }
    Ok(sum)
}

/// Reserves an amount, which must be available, and returns the part taken from each account.
pub(crate) fn set_aside(
    draft: &mut Draft<'_>,
    amount_atomic: u64,
) -> Result<BTreeMap<i32, u64>, CommandError> {
    let mut remaining = amount_atomic;
    let mut sources = BTreeMap::new();
    for source in SOURCES {
        let part = draft.account(source)?.min(remaining);
        if part > 0 {
            draft.transfer(source, Account::FeeBudget, part)?;
            sources.insert(source.into(), part);
            remaining -= part;
        }
    }
    subtract(0, remaining, "pool fee budget")?;
    Ok(sources)
}

/// Spends `spent_atomic` of a payout's fee budget and refunds the remainder.
pub(super) fn close(
    draft: &mut Draft<'_>,
    payout: &row::Payout,
    spent_atomic: u64,
) -> Result<(), CommandError> {
    let mut remaining = spent_atomic;
    for (source, part) in &payout.pool_fee_budget_from {
        let spent = remaining.min(*part);
        remaining -= spent;
        draft.transfer(Account::FeeBudget, Account::NetworkFeesPool, spent)?;
        let source = Account::try_from(*source).unwrap_or_default();
        draft.transfer(Account::FeeBudget, source, part - spent)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::error::{ApplyError, EntryContext};
    use crate::storage::state::MemoryState;

    #[test]
    fn budget_above_the_available_fees_is_a_broken_invariant() {
        let state = MemoryState::default();
        let entry = EntryContext { index: 1, term: 1 };
        let Ok(mut draft) = Draft::new(&state, entry, 0, "test") else { panic!("no coin") };
        assert!(draft.transfer(Account::Deposits, Account::FeesSolo, 5).is_ok());
        assert!(set_aside(&mut draft, 3).is_ok());
        let result = set_aside(&mut draft, 3);
        assert!(matches!(result, Err(CommandError::Fatal(ApplyError::InvariantBroken { .. }))));
    }
}
