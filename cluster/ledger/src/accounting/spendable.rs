//! How much of the pool's own funds may be spent (guarantee P4).
//!
//! Funds that the wallet lacks are charged to the pool once an operator records them. Until then
//! they are still in the accounts, and spending them would leave too little for the miners.
//! The same holds for a miner's debt, which the accounts were credited but the wallet was not.

use raftpool_proto::command::{Account, DifferenceKind};
use raftpool_proto::ledger as row;

use crate::accounting::accounts::SOURCES;
use crate::accounting::draft::Draft;
use crate::accounting::losses::missing_atomic;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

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

/// The pool's own funds, and what the wallet lacks of them.
pub(crate) struct OwnFunds {
    accounts: row::Accounts,
    /// What the audit lists as missing.
    missing_atomic: u64,
    /// What the accounts themselves show as lacking.
    uncovered_atomic: u64,
    /// Whether the funds bear both amounts in the order of [`FUNDS`].
    is_ordered: bool,
}

impl OwnFunds {
    /// Returns how much may leave the fund that `account` belongs to. All fee accounts are one fund.
    pub(crate) fn spendable_atomic(&self, account: Account) -> u64 {
        let Some(position) = FUNDS.iter().position(|fund| fund.contains(&account)) else {
            return 0;
        };
        let withheld_atomic = if self.is_ordered {
            let lacking_atomic = self.missing_atomic.saturating_add(self.uncovered_atomic);
            FUNDS[..position]
                .iter()
                .map(|fund| held_in(&self.accounts, fund))
                .fold(lacking_atomic, u64::saturating_sub)
        } else if account == Account::Reserve {
            self.missing_atomic
        } else if account == Account::Bought || SOURCES.contains(&account) {
            self.uncovered_atomic
        } else {
            0
        };
        held_in(&self.accounts, FUNDS[position]).saturating_sub(withheld_atomic)
    }

    fn read(
        view: &LedgerView<'_>,
        accounts: row::Accounts,
        withholds_debt: bool,
    ) -> ViewResult<Self> {
        let is_ordered = view.has_rule(Rule::MissingFunds)?;
        let mut differences = view.differences()?;
        if is_ordered {
            // The account is more recent than the leader's report of it.
            differences.retain(|difference| difference.kind() != DifferenceKind::Uncovered);
        }
        let uncovered: &[Account] = if withholds_debt {
            &[Account::Reconciled, Account::Debt]
        } else {
            &[Account::Reconciled]
        };
        Ok(Self {
            missing_atomic: missing_atomic(&differences),
            uncovered_atomic: held_in(&accounts, uncovered),
            accounts,
            is_ordered,
        })
    }
}

impl LedgerView<'_> {
    /// Returns the most that the pool may set aside for the network fee of a payout.
    ///
    /// That includes withheld fees as long as its other funds cover what is lacking, because a
    /// solvent pool would otherwise pay nobody.
    pub fn fee_budget_max_atomic(&self) -> ViewResult<u64> {
        let funds = self.own_funds()?;
        let fees_atomic = held_in(&funds.accounts, &SOURCES);
        if !self.has_rule(Rule::CashOnly)? {
            return Ok(fees_atomic);
        }
        let spendable_atomic =
            FUNDS.iter().map(|fund| funds.spendable_atomic(fund[0])).fold(0, u64::saturating_add);
        Ok(fees_atomic.min(spendable_atomic))
    }

    /// Returns the funds as a node shows and offers them, which is without debts at any version.
    pub(crate) fn own_funds(&self) -> ViewResult<OwnFunds> {
        OwnFunds::read(self, self.load(key::accounts())?.unwrap_or_default(), true)
    }

    /// Returns the funds as a command must see them, by the rules of the finalized version.
    pub(crate) fn finalized_own_funds(&self) -> ViewResult<OwnFunds> {
        let accounts = self.load(key::accounts())?.unwrap_or_default();
        OwnFunds::read(self, accounts, self.has_rule(Rule::CashOnly)?)
    }
}

impl Draft<'_> {
    /// Like [`OwnFunds::spendable_atomic`], after this command's transfers so far.
    pub(crate) fn spendable_atomic(&mut self, account: Account) -> Result<u64, CommandError> {
        let accounts = self.accounts()?.clone();
        let funds = OwnFunds::read(&self.view(), accounts, self.has_rule(Rule::CashOnly)?)?;
        Ok(funds.spendable_atomic(account))
    }
}

/// Returns whether an account holds funds of the pool itself.
pub(crate) fn is_own(account: Account) -> bool {
    FUNDS.iter().any(|fund| fund.contains(&account))
}

fn held_in(accounts: &row::Accounts, fund: &[Account]) -> u64 {
    fund.iter()
        .filter_map(|account| accounts.amounts.get(&(*account).into()))
        .fold(0, |sum, amount| sum.saturating_add(amount.unsigned_abs()))
}
