//! The pool's income per day, derived from the journal.
//!
//! Net income is the change in the pool's own funds, apart from deposits and withdrawals. Each entry
//! counts on its own day, so a later correction never changes a period that is over.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use raftpool_proto::command::{Account, Scheme};
use raftpool_proto::ledger as row;
use row::EntryKind;
use row::audit::Change;

use crate::storage::key;
use crate::storage::period::day_of;
use crate::storage::reader::{LedgerView, Result};

/// The pool's income and expenses in a period.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Income {
    /// Rewards of settled blocks, minus those of reversed ones, including the miners' part.
    pub blocks_atomic: i128,
    /// Fees of PPLNS blocks, before donations and incentives.
    pub pplns_fees_atomic: i128,
    /// Fees of solo blocks, before donations and incentives.
    pub solo_fees_atomic: i128,
    /// Rewards of PPS and FPPS blocks, minus the credits for PPS and FPPS shares.
    pub reserve_result_atomic: i128,
    /// Rebates, commissions and bonuses that were credited.
    pub incentives_atomic: i128,
    /// The commissions among them.
    pub commissions_atomic: i128,
    /// The bonuses among them.
    pub bonuses_atomic: i128,
    /// Fees allocated to donations.
    pub donations_atomic: i128,
    /// Network fees that the pool paid.
    pub network_fees_atomic: i128,
    /// Remainders of block distributions, which the pool keeps.
    pub rounding_atomic: i128,
    /// Operators' credits to miners, minus their debits.
    pub adjustments_atomic: i128,
    /// Write-offs, shortfalls and payouts for work that a restore lost, minus what was recovered.
    pub losses_atomic: i128,
    /// Fees and bought coins that were credited to the pool's owners, minus what was reversed. They
    /// are no expense, so the net income does not include them.
    pub withdrawals_atomic: i128,
}

impl Income {
    /// Returns the rebates among the incentives.
    pub fn rebates_atomic(&self) -> i128 {
        self.incentives_atomic - self.commissions_atomic - self.bonuses_atomic
    }

    /// Returns the fees, the reserve's result and the remainders, minus all expenses.
    pub fn net_atomic(&self) -> i128 {
        self.pplns_fees_atomic
            + self.solo_fees_atomic
            + self.reserve_result_atomic
            + self.rounding_atomic
            - self.incentives_atomic
            - self.donations_atomic
            - self.network_fees_atomic
            - self.adjustments_atomic
            - self.losses_atomic
    }
}

/// The income in one page of the journal. A day may continue on the next page.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct IncomePage {
    /// Keyed by UTC day since the Unix epoch. Days without journal entries are omitted.
    pub days: BTreeMap<u64, Income>,
    /// Log index at which the next page starts; `None` on the last page.
    pub next_index: Option<u64>,
}

impl LedgerView<'_> {
    /// Returns the income of the journal entries from `since_ms` and `from_index` onwards. Stops at
    /// the first command boundary after `entries_max` entries.
    pub fn income(&self, since_ms: u64, from_index: u64, entries_max: usize) -> Result<IncomePage> {
        let mut page = IncomePage::default();
        let Some(first) = self.first_entry_since(since_ms)? else {
            return Ok(page);
        };
        let mut count = 0;
        let mut last_index = 0;
        self.each_entry(first.max(from_index), None, |entry| {
            if count >= entries_max && entry.index != last_index {
                page.next_index = Some(entry.index);
                return Ok(ControlFlow::Break(()));
            }
            count += 1;
            last_index = entry.index;
            self.add_income(page.days.entry(day_of(entry.time_ms)).or_default(), &entry)?;
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(page)
    }

    /// Has no wildcard, so that a new kind of entry does not compile until it is classified.
    fn add_income(&self, income: &mut Income, entry: &row::JournalEntry) -> Result<()> {
        use EntryKind as Kind;
        let gain_atomic = own_change(entry);
        match entry.kind() {
            Kind::BlockSettled | Kind::BlockReversed => self.add_block(income, entry)?,
            Kind::BlockDistributed => income.rounding_atomic += gain_atomic,
            Kind::WorkPaid => income.reserve_result_atomic += gain_atomic,
            Kind::RebatesPaid => income.incentives_atomic -= gain_atomic,
            Kind::CommissionsPaid => {
                income.incentives_atomic -= gain_atomic;
                income.commissions_atomic -= gain_atomic;
            }
            Kind::BonusPaid => {
                income.incentives_atomic -= gain_atomic;
                income.bonuses_atomic -= gain_atomic;
            }
            Kind::PayoutConfirmed
            | Kind::PayoutReconciled
            | Kind::PayoutReversed
            | Kind::CreditOffset => {
                let fee_atomic = change(entry, Account::NetworkFeesPool);
                income.network_fees_atomic += fee_atomic;
                income.losses_atomic -= gain_atomic + fee_atomic;
            }
            Kind::FundsMoved => self.add_move(income, entry)?,
            Kind::FeesPaid => income.withdrawals_atomic -= gain_atomic,
            // These leave the pool's own funds unchanged.
            Kind::OpeningBalance
            | Kind::BlockFound
            | Kind::BlockOrphaned
            | Kind::BlockReopened
            | Kind::PayoutReserved
            | Kind::PayoutReleased
            | Kind::PayoutAbandoned
            | Kind::DebtRepaid
            | Kind::SaleReserved
            | Kind::SalePaid
            | Kind::SaleReturned
            | Kind::EntryUnspecified => {}
        }
        Ok(())
    }

    /// Reads the block, because the entry does not show the scheme of a fee that was set aside for
    /// incentives.
    fn add_block(&self, income: &mut Income, entry: &row::JournalEntry) -> Result<()> {
        let donation_atomic = change(entry, Account::Donations);
        let rounding_atomic = change(entry, Account::Rounding);
        income.blocks_atomic -= change(entry, Account::Income);
        income.donations_atomic += donation_atomic;
        income.rounding_atomic += rounding_atomic;
        let column = match self.load(key::block(entry.block_number))?.unwrap_or_default().scheme() {
            Scheme::Pps | Scheme::Fpps => &mut income.reserve_result_atomic,
            Scheme::Solo => &mut income.solo_fees_atomic,
            Scheme::Pplns | Scheme::Unspecified => &mut income.pplns_fees_atomic,
        };
        *column += own_change(entry) + donation_atomic - rounding_atomic;
        Ok(())
    }

    fn add_move(&self, income: &mut Income, entry: &row::JournalEntry) -> Result<()> {
        let donation_atomic = change(entry, Account::Donations);
        if donation_atomic != 0 && own_change(entry) == 0 {
            // A donation is an expense when it is allocated, and not again when it is passed on.
            return Ok(());
        }
        income.donations_atomic += donation_atomic;
        income.losses_atomic += change(entry, Account::Losses);
        let withdraws_bought_coins = change(entry, Account::Bought) != 0;
        let column = if withdraws_bought_coins || self.reverses_fee_withdrawal(entry.index)? {
            &mut income.withdrawals_atomic
        } else {
            &mut income.adjustments_atomic
        };
        *column += change(entry, Account::Mature) + change(entry, Account::Debt);
        Ok(())
    }

    fn reverses_fee_withdrawal(&self, index: u64) -> Result<bool> {
        let audit = self.load(key::audit(index))?.unwrap_or_default();
        let Some(Change::MoveReversed(reversed)) = audit.change else {
            return Ok(false);
        };
        let mut is_withdrawal = false;
        self.each_entry(reversed.index, None, |original| {
            if original.index != reversed.index {
                return Ok(ControlFlow::Break(()));
            }
            is_withdrawal |= original.kind() == EntryKind::FeesPaid;
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(is_withdrawal)
    }
}

fn change(entry: &row::JournalEntry, account: Account) -> i128 {
    entry.amounts.get(&i32::from(account)).copied().unwrap_or_default().into()
}

/// Returns the amount by which an entry changes the pool's own funds.
fn own_change(entry: &row::JournalEntry) -> i128 {
    entry
        .amounts
        .iter()
        .filter(|(account, _)| Account::try_from(**account).is_ok_and(counts_as_own))
        .map(|(_, amount)| i128::from(*amount))
        .sum()
}

/// Funds that are set aside count until they are spent. `Reconciled` subtracts the losses that no
/// account has covered yet, and `Exchanged` the coins that the pool has bought instead of earned.
fn counts_as_own(account: Account) -> bool {
    use Account as A;
    match account {
        A::FeesPplns
        | A::FeesSolo
        | A::FeesPps
        | A::FeesFpps
        | A::Reserve
        | A::Rounding
        | A::FeeBudget
        | A::Incentives
        | A::Bonus
        | A::Bought
        | A::Exchanged
        | A::Reconciled => true,
        A::Unspecified
        | A::Income
        | A::Expected
        | A::Deposits
        | A::Debt
        | A::Mature
        | A::InFlight
        | A::Paid
        | A::NetworkFees
        | A::Immature
        | A::Undistributed
        | A::Selling
        | A::Sold
        | A::Donations
        | A::NetworkFeesPool
        | A::Losses => false,
    }
}
