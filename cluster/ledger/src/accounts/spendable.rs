//! How much of the pool's own funds may be spent (guarantee P4).
//!
//! Funds that the wallet lacks are charged to the pool once an operator records them. Until then
//! they are still in the accounts, and spending them would leave too little for the miners.

use raftpool_proto::ledger as row;

use crate::command::{Account, DifferenceKind};
use crate::differences::missing_atomic;
use crate::draft::Draft;
use crate::error::CommandError;
use crate::payouts::fee_budget::SOURCES;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::{Rule, key};

/// The pool's own funds, in the order in which they bear a loss. The first three are those that a
/// repair charges.
const FUNDS: [&[Account]; 6] = [
    &SOURCES,
    &[Account::Bought],
    &[Account::Reserve],
    &[Account::Rounding],
    &[Account::Donations],
    &[Account::Bonus],
];

impl LedgerView<'_> {
    /// Returns how much may leave the fund that `account` belongs to. All fee accounts are one fund.
    pub(crate) fn spendable_atomic(&self, account: Account) -> ViewResult<u64> {
        spendable_atomic(self, &self.load(key::accounts())?.unwrap_or_default(), account)
    }
}

impl Draft<'_> {
    /// Like [`LedgerView::spendable_atomic`], after this command's transfers so far.
    pub(crate) fn spendable_atomic(&mut self, account: Account) -> Result<u64, CommandError> {
        let accounts = self.accounts()?.clone();
        Ok(spendable_atomic(&self.view(), &accounts, account)?)
    }
}

/// Returns whether an account holds funds of the pool itself.
pub(super) fn is_own(account: Account) -> bool {
    FUNDS.iter().any(|fund| fund.contains(&account))
}

fn spendable_atomic(
    view: &LedgerView<'_>,
    accounts: &row::Accounts,
    account: Account,
) -> ViewResult<u64> {
    let held_in = |fund: &[Account]| {
        let amounts = fund.iter().filter_map(|account| accounts.amounts.get(&(*account).into()));
        amounts.fold(0_u64, |sum, amount| sum.saturating_add(amount.unsigned_abs()))
    };
    let Some(position) = FUNDS.iter().position(|fund| fund.contains(&account)) else {
        return Ok(0);
    };
    let uncovered_atomic = held_in(&[Account::Reconciled]);
    let mut differences = view.differences()?;
    let withheld_atomic = if view.has_rule(Rule::MissingFunds)? {
        // The account is more recent than the leader's report of it.
        differences.retain(|difference| difference.kind() != DifferenceKind::Uncovered);
        let lacking_atomic = missing_atomic(&differences).saturating_add(uncovered_atomic);
        FUNDS[..position].iter().map(|fund| held_in(fund)).fold(lacking_atomic, u64::saturating_sub)
    } else if account == Account::Reserve {
        missing_atomic(&differences)
    } else if account == Account::Bought || SOURCES.contains(&account) {
        uncovered_atomic
    } else {
        0
    };
    Ok(held_in(FUNDS[position]).saturating_sub(withheld_atomic))
}
