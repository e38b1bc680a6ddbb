//! The part of the pool's fees that is reserved for a payout's network fee.
//!
//! It is drawn from the schemes' fee accounts in a fixed order, and any unused part returns to its
//! source.

use std::collections::BTreeMap;

use raftpool_proto::ledger as row;

use crate::arithmetic::take;
use crate::command::Account;
use crate::draft::Draft;
use crate::stop::Stop;

pub(crate) const SOURCES: [Account; 4] =
    [Account::FeesPplns, Account::FeesSolo, Account::FeesPps, Account::FeesFpps];

/// Returns the pool fees of all schemes.
pub(super) fn available_atomic(books: &mut Draft<'_>) -> Result<u64, Stop> {
    let mut sum = 0_u64;
    for source in SOURCES {
        sum = sum.saturating_add(books.account(source)?);
    }
    Ok(sum)
}

/// Reserves an amount, which must be available, and returns the part taken from each account.
pub(super) fn set_aside(
    books: &mut Draft<'_>,
    amount_atomic: u64,
) -> Result<BTreeMap<i32, u64>, Stop> {
    let mut left = amount_atomic;
    let mut sources = BTreeMap::new();
    for source in SOURCES {
        let part = books.account(source)?.min(left);
        if part > 0 {
            books.transfer(source, Account::FeeBudget, part)?;
            sources.insert(source.into(), part);
            left -= part;
        }
    }
    take(amount_atomic, left, "pool fee budget")?;
    Ok(sources)
}

/// Spends `spent_atomic` of a payout's fee budget and refunds the remainder.
pub(super) fn close(
    books: &mut Draft<'_>,
    payout: &row::Payout,
    spent_atomic: u64,
) -> Result<(), Stop> {
    let mut left = spent_atomic;
    for (source, part) in &payout.pool_fee_budget_from {
        let spent = left.min(*part);
        left -= spent;
        books.transfer(Account::FeeBudget, Account::NetworkFeesPool, spent)?;
        let source = Account::try_from(*source).unwrap_or_default();
        books.transfer(Account::FeeBudget, source, part - spent)?;
    }
    Ok(())
}
